import { plantedBugs } from './planted.ts'
import { simulate } from './simulate.ts'

export interface Found {
  readonly name: string
  /** The number of seeds until it was found; null when no allowed seed found it. */
  readonly seeds: number | null
  /** What was seen. */
  readonly why: string
}

/** Searches for each planted bug with a wanted name, seed after seed from 1. */
export async function findPlanted(
  seedsMax: number,
  tell: (found: Found) => void = () => undefined,
  wanted: (name: string) => boolean = () => true,
): Promise<Found[]> {
  const all: Found[] = []
  for (const { name, steps, prepare, kinds, walks, scene, around } of plantedBugs()) {
    if (!wanted(name)) continue
    const giveBack = around?.()
    let found: Found = { name, seeds: null, why: '' }
    try {
      for (let seed = 1; seed <= seedsMax && found.seeds === null; seed++) {
        const { broken } = await simulate({
          seed,
          ...scene,
          ...(steps === undefined ? {} : { steps }),
          ...(kinds === undefined ? {} : { kinds }),
          ...(walks === undefined
            ? {}
            : { faults: [{ ...walks.fault, nth: ((seed - 1) % walks.points) + 1 }] }),
          ...(prepare === undefined ? {} : { prepare }),
        })
        if (broken.length > 0) found = { name, seeds: seed, why: broken.join('; ') }
      }
    } finally {
      giveBack?.()
    }
    tell(found)
    all.push(found)
  }
  return all
}
