import { expect, test } from 'vitest'
import { localDaInWords } from '../../src/chain/da/places.ts'
import { initText } from '../../src/ui/text/init.ts'

const result = { chain: 'c', isCluster: false, text: '', found: [], assumed: [], warnings: [localDaInWords] }

test('init says that something blocks a migration only where check will say so', () => {
  expect(initText({ ...result, blockers: [] }, 200)).not.toContain('blocks a migration')
  expect(initText({ ...result, blockers: ['node-2: it has data'] }, 200)).toMatch(
    /blocks a migration\n.*node-2: it has data\n\nwarnings\n.*local DA is for trials/,
  )
})
