import type { Parameter } from '../contract/route.ts'
import { booleanIn } from '../http/booleans.ts'
import type { Query } from '../http/query.ts'

/**
 * Reads a boolean query parameter that defaults to false. Only the exact name is looked up: on write routes,
 * `WriteParameters` has already converted other spellings.
 */
export const parseBoolean = (query: Query, { name }: Parameter): boolean => booleanIn(query, name) ?? false
