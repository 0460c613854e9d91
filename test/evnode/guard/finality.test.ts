// What the guard concludes over time from its member's counters, and how many remedies it uses. The clock is the test's.
import { expect, test } from 'vitest'
import { FakeDa } from './fake-da.ts'

/** `counters` sets `d`, `h` and `data` for the second `now`. `each` runs after the guard has observed that second. */
const over = (seconds: number, counters: string, each: string) =>
  new FakeDa({ blobs: {} }).run(`. guard-observe.sh
ask_counter() { case $1 in d) number=$d ;; *header*) number=$h ;; *) number=$data ;; esac; }
ask_raft() { itsTerm=$term; }
every() { :; }
initial_facts
role=follower term=2 isLive=1 isNewSecond=1 rest=1 daBlock=6 remedies=on voters=2 quorum=2 isTurn=1 rank=0
begin_finality
for ((now = 1; now <= ${seconds}; now++)); do
  stored=$((now + 100))
  ${counters}
  observe_finality
  ${each}
done`)

/** A submission every 10 s until the pause at 100 s. The member includes each one `lag` seconds later. */
const paused = (lag: number, dataLate = 0) => `
  upTo() { number=$((100 + ($1 < 100 ? $1 : 100) / 10 * 10)); }
  upTo $now; h=$number
  upTo $(((now < 100 ? now : 100) - ${dataLate})); data=$number
  upTo $((now - ${lag} < 100 ? now - ${lag} - ${dataLate} : 100 - ${dataLate})); d=$number`

test.each([
  [4, 0],
  [15, 0],
  [27, 0],
  [15, 25],
  [27, 25],
])(
  'a follower that reads DA %i s late, with data %i s late, says in time that it has read all',
  async (lag, dataLate) => {
    const first = await over(
      200,
      paused(lag, dataLate),
      '((now <= 102 || !hasReadAll)) || { echo $now; break; }',
    )
    // Until then it has not read the last headers. Later the pause would be over.
    expect(Number(first) - 100).toBeGreaterThanOrEqual(lag)
    expect(Number(first) - 100).toBeLessThan(45)
  },
)

test('a follower whose DA node is late stays a possible successor', async () => {
  expect(await over(100, paused(22), '((now < 60 || hasReadDa)) || echo "$now"')).toBe('')
})

test('a follower that has met a repeated header is no successor', async () => {
  expect(
    await over(60, paused(4), '((now < 60)) || { cause=repeated; observe_finality; echo $hasReadDa; }'),
  ).toBe('0')
})

/** The member misses a block at once, and each restart heals that. Prints the second of each restart. */
const restarts = async (seconds: number, term = '2') => {
  const counters = `h=$stored data=$stored d=\${healed:-100} term=$((${term}))`
  const each = `cause=unread causeAge=99 action=none
  ! is_finality_stuck || as_stuck_follower
  [ "$action" = none ] || { spend_remedy; count_heal; healed=$stored; echo "$now"; }`
  return (await over(seconds, counters, each)).split('\n').map(Number)
}

test('progress does not refill the budget, and an hour does', async () => {
  const seconds = await restarts(3_900)
  // The first election explains two.
  expect(seconds.filter((second) => second < 3_600)).toHaveLength(5)
  expect(seconds.filter((second) => second >= 3_600)).toHaveLength(3)
})

test('each lost leader explains two more remedies', async () => {
  const seconds = await restarts(600, '2 + now / 300')
  expect(seconds.filter((second) => second >= 300 && second < 600)).toHaveLength(2)
})
