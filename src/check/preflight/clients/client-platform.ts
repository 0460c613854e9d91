// evha copies the source's execution client to a host without one, and a program runs only where it was built for.
import { reads, script } from '../../../base/command.ts'
import { labelledLines } from '../../../host/labelled-lines.ts'
import { blocks, type Finding, warns } from '../../../step-kit/finding.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../../step-kit/step.ts'

const inspectPlatform = () =>
  reads(
    'inspect the processor and the C library',
    script('echo "processor $(uname -m)"\necho "libc $(getconf GNU_LIBC_VERSION 2> /dev/null)"'),
  )

/** `isImage`: the client runs in a container, which brings its own C library. */
export async function platformFindings(
  context: CommonContext,
  { from, host }: { readonly from: Host; readonly host: Host },
  isImage: boolean,
): Promise<Finding[]> {
  const platformOf = async (one: Host) => labelledLines(await runOk(context, one, inspectPlatform()))
  const [built, own] = await Promise.all([platformOf(from), platformOf(host)])
  const { name } = host.spec
  const why = `evha would copy the execution client of ${from.spec.name} there`
  const cure = `install and start an execution client on ${name} yourself, or use a host like ${from.spec.name}`
  if (own('processor') !== built('processor')) {
    const what = `its processor is ${own('processor')}, and that of ${from.spec.name} is ${built('processor')}`
    return [
      blocks('client-to-install', name, {
        what,
        why: `${why}, and it would not run`,
        cure,
        evidence: 'uname -m',
      }),
    ]
  }
  // A program runs with a later glibc than its own. Whether it runs with an earlier one depends on how it was built.
  const isOlder = own('libc').localeCompare(built('libc'), 'en', { numeric: true }) < 0
  if (isImage || !isOlder) return []
  const what = `it has ${own('libc') || 'no glibc'}, and ${from.spec.name} has ${built('libc')}`
  return [
    warns('client-to-install', name, {
      what,
      why: `${why}, and it may not start`,
      cure,
      evidence: 'getconf GNU_LIBC_VERSION',
    }),
  ]
}
