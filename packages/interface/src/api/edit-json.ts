import type * as z from 'zod'
import type { UnixNanos } from '../pin.ts'
import type { PinEdit, PinSelection } from '../pin-edit.ts'
import { formatExpiry, formatTime } from '../time.ts'
import type { BodyZod } from './body-schema.ts'

/** The body of `POST /bulk/edit`. */
export function editBody(z: BodyZod) {
  const time = z.string().max(100).describe('an RFC 3339 time, or a date in UTC')
  const factor = z.int().min(-1).max(1_000_000).optional()
  return z.strictObject({
    cids: z.array(z.string()).max(100_000).optional(),
    names: z.array(z.string().min(1)).max(1_000).optional(),
    pins: z
      .array(z.strictObject({ cid: z.string(), name: z.string() }))
      .max(100_000)
      .optional()
      .describe('each selects a CID under one name only'),
    filter: z
      .strictObject({
        search: z.string().min(1).optional(),
        metadata: z.dictionary(z.string()).optional(),
        after: time.optional(),
        before: time.optional(),
      })
      .optional()
      .describe('in place of `cids`, `names` and `pins`; an empty object selects all pins'),
    set: z.strictObject({
      name: z.string().optional(),
      replication_factor_min: factor,
      replication_factor_max: factor,
      expire_at: time.nullable().optional().describe('null removes the expiry'),
      metadata: z.dictionary(z.string().nullable()).optional().describe('null removes a key; others are kept'),
      origins: z.array(z.string()).optional(),
    }),
  })
}

const timeJson = (time: UnixNanos | undefined) => (time === undefined ? undefined : formatTime(time))

/** Unknown keys are passed on, so that the peer refuses them. */
export const editJson = (
  { cids, names, pins, filter, ...unknown }: PinSelection,
  { replicationFactorMin, replicationFactorMax, expireAt, origins, ...others }: PinEdit,
): z.input<ReturnType<typeof editBody>> => ({
  ...unknown,
  cids: cids?.slice(),
  names: names?.slice(),
  pins: pins?.slice(),
  filter: filter && { ...filter, after: timeJson(filter.after), before: timeJson(filter.before) },
  set: {
    replication_factor_min: replicationFactorMin,
    replication_factor_max: replicationFactorMax,
    expire_at: expireAt === null ? null : formatExpiry(expireAt),
    origins: origins?.slice(),
    ...others,
  },
})
