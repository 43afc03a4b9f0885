import type { PinsetCheck, VerifyOptions } from '@cluster/interface'
import * as z from 'zod'

const faults = z.array(
  z.object({
    cid: z.string(),
    name: z.string(),
    why: z.string(),
    files: z.array(z.string()).exactOptional(),
    hasMoreFiles: z.boolean().exactOptional(),
  }),
)
const check = z.object({
  peer: z.string(),
  peername: z.string(),
  pins: z.number(),
  pending: z.number(),
  blocks: z.number(),
  bytes: z.number(),
  faults,
  more: z.number(),
  notChecked: z.object({ count: z.number(), examples: faults }).exactOptional(),
  malformed: z.object({ count: z.number(), examples: faults }).exactOptional(),
  error: z.string(),
})
const wanted = z.object({ cid: z.string().nullable(), isWhole: z.boolean() })

export const encodePinsetCheck = (value: PinsetCheck): string => JSON.stringify(value)
/** Throws if a field is missing or invalid. */
export const decodePinsetCheck = (json: string): PinsetCheck => check.parse(JSON.parse(json))

export const encodeVerifyOptions = ({ cid, isWhole = false }: VerifyOptions): string =>
  JSON.stringify({ cid: cid ?? null, isWhole })
export const decodeVerifyOptions = (json: string): VerifyOptions => {
  const { cid, isWhole } = wanted.parse(JSON.parse(json))
  return { isWhole, ...(cid !== null && { cid }) }
}
