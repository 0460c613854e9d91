import { Option } from 'commander'

/** `--lost`, for the commands that can do without hosts. */
export const lostOption = (does: string): Option =>
  new Option('--lost <names>', `hosts that are lost for good, separated by commas; ${does}`).argParser(
    (value: string, before: readonly string[] = []) => [...before, ...value.split(',').filter(Boolean)],
  )

export interface LostOption {
  readonly lost?: readonly string[]
}
