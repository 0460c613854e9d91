import type * as z from 'zod'
import { reportSchema } from '../../run/json/report.ts'
import * as here from './here.ts'
import * as hosts from './hosts.ts'
import * as run from './run.ts'
import { names } from './run-parts.ts'
import { jsonVersion, printed } from './shape.ts'

/** Every object that `--json` can print. docs/dev/json.md is made from it, and the tests compare evha's output with it. */
export const jsonSchemas = { report: printed(reportSchema(names).shape), ...run, ...hosts, ...here }
export type JsonName = keyof typeof jsonSchemas

/** An object for stdout. Only `jsonOf` makes one, so nothing without a schema is printed. */
export type Json = { readonly [N in JsonName]: z.output<(typeof jsonSchemas)[N]> }[JsonName]

type Body<N extends JsonName> = Omit<z.input<(typeof jsonSchemas)[N]>, 'version'>

/** A command's output in the form of its schema, which the compiler checks. */
export function jsonOf<N extends JsonName>(_name: N, body: Body<N>): Json {
  return { version: jsonVersion, ...body } as unknown as Json
}
