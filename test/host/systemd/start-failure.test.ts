// The reason why a unit did not start, from systemd 252's own messages.
import { expect, test } from 'vitest'
import { readStartFailure } from '../../../src/host/systemd/start-failure.ts'

const unit = 'evha-frame-node-2.service'
const failed =
  'Job for evha-frame-node-2.service failed because the control process exited with error code.\nSee "systemctl status …"\n'
const command = (key: string, argv: string, ended: string) =>
  `${key}={ path=${argv.split(' ')[0]} ; argv[]=${argv} ; ignore_errors=no ; start_time=[Fri 2026-12-18 04:50:36 UTC] ; stop_time=[Fri 2026-12-18 04:50:36 UTC] ; pid=128 ; ${ended} }`
const rest = command('ExecStart', '/bin/sh -c :', 'code=(null) ; status=0/0')
const looked = (shown: readonly string[], log: readonly string[], needed = '') =>
  `${shown.join('\n')}\n--\n${needed}--\n${log.map((line) => `${line}\n`).join('')}`

test.each([
  [
    'a unit that is not there',
    'Failed to start evha-frame-node-2.service: Unit celestia-light.service not found.\n',
    looked(['Result=success', rest], []),
    'Unit celestia-light.service not found',
    /everything that Requires= or BindsTo= names$/,
  ],
  [
    'a unit that fails itself',
    "A dependency job for evha-frame-node-2.service failed. See 'journalctl -xe' for details.\n",
    looked(['Result=success', rest], [], 'celestia-light.service\n'),
    'a required unit did not start: celestia-light.service',
    /systemctl status celestia-light.service$/,
  ],
  [
    'a group',
    failed,
    looked(
      ['Result=exit-code', command('ExecStart', '/bin/sh -c :', 'code=exited ; status=216')],
      [
        'Starting evha-frame-node-2.service - evha tries ev-node.service...',
        `${unit}: Failed to determine group credentials: No such process`,
        `${unit}: Failed at step GROUP spawning /bin/sh: No such process`,
        `${unit}: Main process exited, code=exited, status=216/GROUP`,
        `${unit}: Failed with result 'exit-code'.`,
      ],
    ),
    'Failed to determine group credentials: No such process (status=216/GROUP)',
    /everything that Group= and SupplementaryGroups= names$/,
  ],
  [
    'a working directory',
    failed,
    looked(
      ['Result=exit-code', command('ExecStart', '/bin/sh -c :', 'code=exited ; status=200')],
      [
        `${unit}: Changing to the requested working directory failed: No such file or directory`,
        `${unit}: Failed at step CHDIR spawning /bin/sh: No such file or directory`,
        `${unit}: Main process exited, code=exited, status=200/CHDIR`,
      ],
    ),
    'Changing to the requested working directory failed: No such file or directory (status=200/CHDIR)',
    /everything that WorkingDirectory= names$/,
  ],
  [
    'a command before the node that says no',
    failed,
    looked(
      [
        'Result=exit-code',
        command('ExecStartPre', '/bin/true', 'code=exited ; status=0'),
        command('ExecStartPre', '/opt/seq/wait-for-da.sh --for 3', 'code=exited ; status=7'),
        rest,
      ],
      [
        'Starting evha-frame-node-2.service - evha tries ev-node.service...',
        'DA is not there',
        `${unit}: Control process exited, code=exited, status=7/NOTRUNNING`,
        `${unit}: Failed with result 'exit-code'.`,
        'Failed to start evha-frame-node-2.service - evha tries ev-node.service.',
      ],
    ),
    'ExecStartPre=/opt/seq/wait-for-da.sh --for 3 ended with status 7: DA is not there',
    /^find out why it fails$/,
  ],
  [
    'a command after the node, which systemd ends then',
    failed,
    looked(
      [
        'Result=exit-code',
        command('ExecStart', '/usr/local/bin/testapp start', 'code=killed ; status=15/TERM'),
        command('ExecStartPost', '/opt/seq/tell', 'code=exited ; status=1'),
      ],
      ['nobody to tell'],
    ),
    'ExecStartPost=/opt/seq/tell ended with status 1: nobody to tell',
    /^find out why it fails$/,
  ],
  [
    'a command that waits for ever',
    'Job for evha-frame-node-2.service failed because a timeout was exceeded.\n',
    looked(
      ['Result=timeout', command('ExecStartPre', '/bin/sleep 60', 'code=killed ; status=15/TERM'), rest],
      [`${unit}: start-pre operation timed out. Terminating.`],
    ),
    'ExecStartPre=/bin/sleep 60 did not end in time',
    /^find out what it waits for$/,
  ],
  [
    'a binary that is only half copied',
    failed,
    looked(
      [
        'Result=core-dump',
        command('ExecStart', '/usr/local/bin/testapp start', 'code=dumped ; status=11/SEGV'),
      ],
      [],
    ),
    'ExecStart=/usr/local/bin/testapp start crashed with SIGSEGV',
    /^install that program again/,
  ],
  [
    'an assertion',
    'Assertion failed on job for evha-frame-node-2.service.\n',
    looked(['Result=success', rest], []),
    'Assertion failed on job for evha-frame-node-2.service.',
    undefined,
  ],
  [
    'a journal that keeps nothing',
    failed,
    looked(['Result=exit-code', command('ExecStartPre', '/opt/x', 'code=exited ; status=203'), rest], []),
    'ExecStartPre=/opt/x (status=203)',
    /path of the command/,
  ],
])('%s', (_what, said, text, why, cure) => {
  const failure = readStartFailure(unit, said, text)
  expect(failure.why).toBe(why)
  if (cure === undefined) expect(failure.cure).toBeUndefined()
  else expect(failure.cure).toMatch(cure)
})
