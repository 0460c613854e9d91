import { withoutLinks } from '../../src/host/transfer/store.ts'

const wrapper = withoutLinks(['true']).slice(0, -1)

/** The simulated hosts have no containers, so `withoutLinks` only runs its command there. */
export const unwrapped = (argv: readonly string[]): readonly string[] =>
  argv[2] === wrapper[2] ? argv.slice(wrapper.length) : argv

/** The text by which the simulation recognises a script. */
export const textOf = ({ argv }: { readonly argv: readonly string[] }): string => unwrapped(argv)[2] ?? ''
