import type { Parameter } from '../contract/route.ts'
import { booleanIn } from '../http/booleans.ts'
import type { Query } from '../http/query.ts'

/**
 * Reads a boolean parameter that defaults to false. For writes, `WriteParameters` has already canonicalized its name.
 */
export const parseBoolean = (query: Query, { name }: Parameter): boolean => booleanIn(query, name) ?? false
