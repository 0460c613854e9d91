import * as z from 'zod'

/** Rises when a field is removed, renamed or changes its meaning; a new field does not raise it. */
export const jsonVersion = 1

/** The whole output of a command, which starts with the version. */
export const printed = <S extends z.ZodRawShape>(shape: S) =>
  z.strictObject({
    version: z.literal(jsonVersion).describe('the version of this page that the object keeps to'),
    ...shape,
  })
