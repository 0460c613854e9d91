import { expect, test } from 'vitest'
import { FakeDa } from './fake-da.ts'

// The limit of 2 s becomes some microseconds, and begins when the answer is there. So it ends while Bash takes the answer from its buffer.
const program = `read() { sleep 0.05; builtin read "\${@/#2/0.000$micros}"; }
echo 7 > "$0/file"
for micros in 0{02,05,10,15,20,30,40,60,80} {1,2,4}00; do
  ask /evnode.v1.StoreService/GetBlock '{}'
  builtin read -r line < "$0/file"
  echo "\${#answer} $line"
done`

test("an answer that the time limit cuts off counts as none, and does not end up in the guard's next file", async () => {
  const lines = (await new FakeDa({ blobs: {} }).run(program)).split('\n')
  expect(lines.filter((line) => !/^(0|700) 7$/.test(line))).toEqual([])
})
