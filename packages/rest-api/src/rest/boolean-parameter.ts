import { ClusterError } from '@cluster/interface'
import { DRY_RUN } from '../contract/parameters.ts'
import type { Parameter } from '../contract/route.ts'
import { type Query, repeatedNames } from '../http/query.ts'

const TRUE = /^(1|t|true|y|yes|on)$/i
const FALSE = /^(0|f|false|n|no|off)$/i

const lettersOf = (name: string): string => name.toLowerCase().replace(/[^a-z]/g, '')

/**
 * Reads a boolean on which it depends whether data changes. It accepts the usual spellings of the name (`dry_run`,
 * `dryRun`) and of the value (`1`, `True`). Throws BAD_REQUEST for any other value, and for conflicting ones.
 */
export function parseBoolean(query: Query, parameter: Parameter): boolean {
  const refuse = (why: string) =>
    new ClusterError('BAD_REQUEST', { why: `parameter ${parameter.name} invalid: ${why}` })
  const isMeant = (name: string) => lettersOf(name) === lettersOf(parameter.name)
  const values = new Set<boolean>()
  for (const [name, text] of query) {
    // An empty value means false, unless false is the dangerous choice.
    if (!isMeant(name) || (text === '' && parameter !== DRY_RUN)) continue
    if (!TRUE.test(text) && !FALSE.test(text)) throw refuse(`${JSON.stringify(text)} is neither true nor false`)
    values.add(TRUE.test(text))
  }
  if (values.size > 1 || repeatedNames(query).some(isMeant)) throw refuse('it has several values: give only one')
  return values.has(true)
}
