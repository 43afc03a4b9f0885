import { PIN_MODES, PIN_TYPE_NAMES } from '@cluster/interface'
import * as z from 'zod'

export const int64 = z.number().meta({ type: 'integer', format: 'int64' })
export const count = z.number().meta({ type: 'integer' })
export const time = z
  .string()
  .meta({ format: 'date-time', description: 'RFC 3339, with up to nanosecond precision; year 1 means "never"' })
export const cid = z.string().meta({ description: 'CID: version 0 in base58btc, version 1 in base32' })
export const peerId = z.string().meta({ description: 'peer id in base58btc' })
export const multiaddr = z.string().meta({ description: 'multiaddress' })
/** A nullable array, because Go writes an empty list as either `null` or `[]`. */
export const listOf = <T extends z.ZodType>(item: T) => z.array(item).nullable()
export const mapOf = <T extends z.ZodType>(value: T) => z.record(z.string(), value)

export const enumOf = (names: Readonly<Record<number, string>>) => z.enum(Object.values(names))

export const size = int64.optional().meta({ description: 'content size in bytes, if known' })

export const Pin = z.strictObject({
  replication_factor_min: count,
  replication_factor_max: count,
  name: z.string(),
  mode: z.enum(PIN_MODES),
  shard_size: int64,
  user_allocations: listOf(peerId),
  expire_at: time,
  metadata: mapOf(z.string()).nullable(),
  pin_update: cid.nullable(),
  origins: listOf(multiaddr),
  cid,
  type: enumOf(PIN_TYPE_NAMES),
  allocations: listOf(peerId),
  max_depth: count,
  reference: cid.nullable(),
  timestamp: time,
  size,
})
