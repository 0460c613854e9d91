/** How many questions a node or DA gets at once. */
const atOnce = 8

/** The answers for the heights from `first` to `last`, in order. No question is asked far ahead of the reader. */
export async function* answersInOrder<T>(
  first: number,
  last: number,
  ask: (height: number) => Promise<T>,
): AsyncGenerator<readonly [height: number, answer: T]> {
  for (let from = first; from <= last; from += atOnce) {
    const heights = Array.from({ length: Math.min(atOnce, last - from + 1) }, (_, i) => from + i)
    yield* await Promise.all(heights.map(async (height) => [height, await ask(height)] as const))
  }
}
