import type { Attachment } from '../../operate/attach/attach.ts'
import type { ProcessAttachment } from '../../operate/attach/process.ts'
import type { HomeSaving } from '../../operate/attach/save-home.ts'
import { bytes } from '../figures.ts'
import { printable } from '../printable.ts'

/** The plan of `evha attach`, shown before the question. */
export function attachLines(shown: Attachment): string[] {
  const { host, container, project, service, folder, unit, data, place } = shown
  return [
    `${host}: the sequencer runs in the container ${container} (service ${service} of the project ${project}, ${folder})`,
    '',
    `evha puts this container under ${unit}. The chain keeps running: evha stops and restarts nothing.`,
    `  data       moves by one rename from ${data} to ${place}`,
    `  starts     only ${unit} can start the container; docker start and docker compose up are refused`,
    ...shown.opened.map((one) => `  opens      ${one}`),
    ...(shown.notKept.length === 0
      ? []
      : [`  members    keep the service's log, limits and variables, except ${shown.notKept.join(', ')}`]),
    `  undo with  evha attach ${host} --undo`,
  ].map(printable)
}

/** The plan for a home that lies in no volume, shown before its gate. */
export function savingLines({ host, chain, container, home, copy, file, ...shown }: HomeSaving): string[] {
  return [
    `${host}: chain and key of ${chain} are not in a volume, and would be deleted with the container ${container}`,
    '',
    'evha saves them first. The chain is down for the copy and for one start of the container.',
    `  copies     ${home} (${bytes(shown.bytes)}) to ${copy}`,
    `  mounts     that copy, by one more line in ${file}; the old text stays in ${file}.before-evha`,
    '  recreates  the container, with the same image, settings and secret files. Its other files and its log are lost',
  ].map(printable)
}

/** The result of `evha attach`. */
export function attachedText({ unit, container, rpc, directory }: Attachment): string {
  return `${printable(unit)} now manages the container ${printable(container)}
  log      journalctl -u ${printable(unit)}
  RPC      ${printable(rpc)}
  files    ${printable(directory)}
`
}

/** The same for a sequencer that a wrapper, a user's unit or a terminal has started. */
export function processLines({
  host,
  pid,
  unit,
  isOwn,
  program,
  home,
  variables,
  oldStarter,
  undo,
}: ProcessAttachment): string[] {
  return [
    `${host}: the sequencer is process ${pid}, and no systemd unit has its full command line`,
    '',
    `evha ${isOwn ? `writes that command into a drop-in of ${unit}` : `puts this process under a new unit, ${unit}`}. The chain keeps running: evha stops and restarts nothing.`,
    `  program    ${program}`,
    `  home       ${home}`,
    ...(variables.length === 0 ? [] : [`  variables  ${variables.join(', ')}`]),
    '  starts     systemd runs this command from now on; a wrapper script is no longer used',
    ...(isOwn
      ? [`  flags      change them in that drop-in from now on: it overrides ExecStart of ${unit}`]
      : []),
    ...(oldStarter === '' ? [] : [`  fenced     ${oldStarter} cannot start it again`]),
    `  undo with  ${undo}`,
  ].map(printable)
}
