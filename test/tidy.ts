// Runs for every test file. A helper module cannot register its own hook, because the files of a worker load it only once.
import { afterAll } from 'vitest'
import { removeScratch } from './journal/scratch.ts'

afterAll(removeScratch)
