import { PEER_ROLES, SYNC_STATES } from '@cluster/interface'
import type { PeerHealthFacts } from '@cluster/interface/health'
import * as z from 'zod'
import { orNone } from './or-none.ts'

/** The overview that a peer reports about itself. It omits the peer's ID, which is known from the connection. */
export type ReportedOverview = Omit<PeerHealthFacts, 'peer' | 'error'>

export const OVERVIEW_ALERTS_MAX = 100

const count = z.int().nonnegative()
/** Unix milliseconds that a `Date` can hold. */
const time = z.number().min(-8e15).max(8e15)
const large = orNone(
  z
    .string()
    .regex(/^-?\d{1,20}$/)
    .transform(BigInt),
)

const quorum = z.object({
  voters: z.array(z.string()),
  down: z.array(z.string()),
  failureTolerance: count,
  maxVoters: count.exactOptional(),
  neededRelays: z.array(z.string()).exactOptional(),
})

const status = z.object({
  ready: z.boolean(),
  role: z.enum(PEER_ROLES),
  leader: orNone(z.string()),
  appliedIndex: count,
  commitIndex: count,
  leaderContactMs: orNone(z.number()),
  cluster: orNone(z.string()),
  quorum: quorum.exactOptional(),
  sync: z
    .object({
      state: z.enum(SYNC_STATES),
      heads: count,
      height: z.number().nonnegative(),
      missingNodes: count,
    })
    .exactOptional(),
  differsFrom: z.array(z.object({ peer: z.string(), index: count })).exactOptional(),
  diverged: z.object({ index: count, majority: z.array(z.string()), file: z.string().optional() }).exactOptional(),
  replicas: z
    .object({
      underReplicated: count,
      unavailable: count,
      unfetched: count.exactOptional(),
      inProgress: count.exactOptional(),
      degraded: count.exactOptional(),
      misplaced: count.exactOptional(),
    })
    .exactOptional(),
})

const scrub = z.object({
  intervalMs: z.number().nonnegative(),
  completedAt: large,
  unverifiablePins: count,
  progress: orNone(z.number().min(0).max(1)),
  corruptBlocks: count,
  repairedBlocks: count,
})

const alert = z.object({ name: z.string(), peer: z.string(), value: z.string() })

const overview = z.object({
  peername: z.string(),
  version: z.string(),
  status,
  ipfsError: z.string(),
  work: orNone(z.object({ queued: count, pinning: count, failed: count, unpinning: count, oldest: large })),
  usedBytes: large,
  freeBytes: large,
  /** Restricted to HTTP(S), because the dashboard renders these as links. */
  dashboards: z.array(z.string().regex(/^https?:\/\//)).max(100),
  scrub: scrub.exactOptional(),
  refusesStrangers: z.boolean().exactOptional(),
  alerts: z.array(alert).max(OVERVIEW_ALERTS_MAX).exactOptional(),
  backup: z.object({ intervalMs: z.number(), lastSuccessMs: time.optional(), error: z.string().optional() }).optional(),
  restoreAdvice: z.string().optional(),
  certificates: z.array(z.object({ api: z.string(), expiresMs: time })).optional(),
  disabledWebhooks: z.array(z.string()).optional(),
  settings: z.record(z.string(), z.string()).optional(),
  following: z
    .object({
      isInUse: z.boolean(),
      failures: z.array(z.object({ name: z.string(), path: z.string(), error: z.string() })),
    })
    .optional(),
  stateShortage: z.string().optional(),
  isLagging: z.boolean().optional(),
})

/** Encodes bigints as strings. Leaves out `routing`, which only the peer's own `doctor` needs. */
export const encodePeerOverview = ({ routing: _routing, ...value }: ReportedOverview): string =>
  JSON.stringify(value, (_, field: unknown) => (typeof field === 'bigint' ? String(field) : field))

/** Throws if a field is missing or invalid. */
export const decodePeerOverview = (json: string): ReportedOverview => overview.parse(JSON.parse(json))
