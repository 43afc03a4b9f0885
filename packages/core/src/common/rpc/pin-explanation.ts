import { isErrorCode, type TrackerExplanation, TrackerStatus } from '@cluster/interface'
import * as z from 'zod'
import { orNone } from './or-none.ts'

/** The state of a pin on one peer, as that peer explains it. */
export interface LocalExplanation {
  inPinset: boolean
  /** The pin's type in IPFS, or the error if IPFS is unreachable. */
  ipfs: string
  tracker: TrackerExplanation
  /** The most likely cause if something is wrong, otherwise empty. */
  cause: string
  fix: string
}

const time = z.number()

const operation = z.object({
  kind: z.enum(['pin', 'unpin', 'remote']),
  status: z.literal(Object.values(TrackerStatus)),
  attempts: z.number(),
  since: time,
  queue: orNone(z.enum(['priority', 'normal', 'unpin'])),
  slot: orNone(z.enum(['local', 'check', 'member', 'search'])).optional(),
  position: orNone(z.number()),
  startedAt: orNone(time),
  blocks: orNone(z.number()),
  bytes: orNone(z.number()),
  blockRate: orNone(z.number()),
  lastProgressAt: orNone(time),
  stalled: z.boolean(),
  stall: orNone(z.object({ cause: z.string(), fix: z.string() })).optional(),
  lastError: z.string(),
  // A newer peer may send error codes that this release does not know.
  lastErrorCode: orNone(z.string()).transform((code) => (code !== undefined && isErrorCode(code) ? code : undefined)),
  nextTryAt: orNone(time),
})

const localExplanation = z.object({
  inPinset: z.boolean(),
  ipfs: z.string(),
  tracker: z.object({
    cid: z.string(),
    ledger: orNone(z.enum(['started', 'held'])),
    ipfsAway: orNone(z.object({ error: z.string(), sinceMs: time })),
    paused: z.boolean(),
    operation: orNone(operation),
  }),
  cause: z.string(),
  fix: z.string(),
})

export const encodeLocalExplanation = (explanation: LocalExplanation): string =>
  JSON.stringify(explanation, (_, value: unknown) => (value === undefined ? null : value))
/** Throws if a field is missing or invalid. */
export const decodeLocalExplanation = (json: string): LocalExplanation => localExplanation.parse(JSON.parse(json))
