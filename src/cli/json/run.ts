import * as z from 'zod'
import { failure, list } from '../../run/json/fields.ts'
import { lockSchema, pausedSchema, putAwaySchema } from '../../run/json/hold.ts'
import { explanationSchema, listedRunSchema, statusSchema, watchedSchema } from '../../run/json/status.ts'
import { names } from './run-parts.ts'
import { printed } from './shape.ts'

export const status = printed(statusSchema(names).shape)
export const runs = printed({ runs: list(listedRunSchema(names)).describe('the newest first') })
export const watched = printed(watchedSchema(names).shape)
export const explanation = printed(explanationSchema.shape)

export const lock = printed(lockSchema.shape)
export const putAway = printed(putAwaySchema.shape)
export const paused = printed(pausedSchema.shape)
export const error = printed({
  error: failure.describe('why there is no other answer'),
  run: z.string().optional().describe('id of the run it happened in, when there was one'),
})
