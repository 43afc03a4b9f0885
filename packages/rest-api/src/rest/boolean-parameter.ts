import type { Parameter } from '../contract/route.ts'
import { booleanIn } from '../http/booleans.ts'
import type { Query } from '../http/query.ts'

/**
 * Reads a boolean query parameter that defaults to false. Only the exact name is looked up. For routes that change
 * data, `WriteParameters` has already converted other spellings to that name.
 */
export const parseBoolean = (query: Query, { name }: Parameter): boolean => booleanIn(query, name) ?? false
