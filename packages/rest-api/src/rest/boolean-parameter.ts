import type { Parameter } from '../contract/route.ts'
import { booleanIn } from '../http/booleans.ts'
import type { Query } from '../http/query.ts'

/** Reads a boolean parameter, which is false by default. For writes, `WriteParameters` has corrected its name already. */
export const parseBoolean = (query: Query, { name }: Parameter): boolean => booleanIn(query, name) ?? false
