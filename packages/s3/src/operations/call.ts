import { PAGE_MAX, type Scope } from '@cluster/interface'
import type { Caller } from '../access.ts'
import type { Hashers } from '../checksums.ts'
import { wholeSeconds } from '../conditions.ts'
import type { Payload } from '../payload.ts'
import { type Fields, integerIn, type S3Request } from '../request.ts'
import type { Answer } from '../responder.ts'

/** An authenticated request, as an operation sees it. */
export interface Call extends S3Request, Caller {
  readonly payload: Payload
  readonly hashers: Hashers
  /** See `Responder.keepAlive`. */
  keepAlive(): void
}

export type Handler = (call: Call) => Promise<Answer>

export interface Operation {
  /** As in S3's API. */
  readonly name: string
  readonly run: Handler
  /** Checked before any of the body is read. What depends on the bucket's content is left to the account's view. */
  readonly scopes: readonly Scope[]
  /** The query parameters and headers that select it among those of its method. */
  readonly when?: readonly string[]
  readonly query?: readonly string[]
  /** The conditions and ranges that a write honours. Any other is refused. */
  readonly headers?: readonly string[]
}

export const ownerOf = ({ account }: Call) => ({ ID: account, DisplayName: account })

export const xmlTime = (time: number): string => wholeSeconds(time).toISOString()

/** As in S3, a larger page is cut to the maximum. */
export const pageSizeIn = (fields: Fields, name: string): number =>
  Math.min(integerIn(fields, name) ?? PAGE_MAX, PAGE_MAX)
