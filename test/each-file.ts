// Runs for every test file. A helper module cannot register its own hook, because the files of a worker load it only once.
import fc from 'fast-check'
import { afterAll } from 'vitest'
import { removeScratch } from './journal/scratch.ts'
import { sampleSeed } from './samples.ts'

// Otherwise a property draws its seed from the clock.
fc.configureGlobal({ seed: sampleSeed })

afterAll(removeScratch)
