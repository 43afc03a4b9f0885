import type { ChangeOptions, PeerId, Pin } from '@cluster/interface'
import type { ClusterDeps } from './deps.ts'

/** Names can have any length, but lines of the log must stay short. */
const NAME_MAX = 100

type Deps = Pick<ClusterDeps, 'logger'>

/**
 * Logs a change of the pinset and who has asked for it, on the peer that got the request. The other peers only log what
 * they do about it.
 */
export function tellPin({ logger }: Deps, pin: Pin, options: ChangeOptions): void {
  const { cid, pinUpdate } = pin
  if (pinUpdate === undefined || pinUpdate === cid)
    logger.info('pinset: pin', { ...named(pin), ...requesterOf(options) })
  else logger.info('pinset: update', { ...named(pin), of: pinUpdate, ...requesterOf(options) })
}

/** `why` is set if the peer unpins without a request. */
export function tellUnpin({ logger }: Deps, pin: Pin, { why, ...options }: { why?: string } & ChangeOptions): void {
  logger.info('pinset: unpin', { ...named(pin), ...(why !== undefined && { why }), ...requesterOf(options) })
}

/**
 * Logs a request to change the peerset. Raft logs the change itself on every peer, which may be much later: before a
 * peer is removed, its pins are copied.
 */
export function tellPeerRequest(
  { logger }: Deps,
  what: 'add' | 'remove' | 'drain',
  peer: PeerId,
  options: ChangeOptions,
): void {
  logger.info(`peerset: asked to ${what} a peer`, { peer, ...requesterOf(options) })
}

/** `until`: unix milliseconds; 0: it is over. */
export function logAdminState(
  { logger }: Deps,
  what: 'drain' | 'maintenance',
  { peer, until }: { peer: PeerId; until: number },
  options: ChangeOptions,
): void {
  const text =
    what === 'drain' ? 'a peer gets new pins again' : `maintenance of a peer ${until > 0 ? 'begins' : 'ends'}`
  const end = until > 0 && { until: new Date(until).toISOString() }
  logger.info(`peerset: ${text}`, { peer, ...end, ...requesterOf(options) })
}

/** One line for all of them: there may be millions. */
export function tellBulkChange({ logger }: Deps, command: string, fields: object, options: ChangeOptions): void {
  const text = command === 'restore' ? 'pinset: restored from a backup' : 'pinset: bulk change'
  logger.info(text, { command, ...fields, ...requesterOf(options) })
}

export function tellPurge({ logger }: Deps, operation: string | undefined, options: ChangeOptions): void {
  logger.info('history: purging held content', { operation: operation ?? 'all', ...requesterOf(options) })
}

const named = ({ cid, name }: Pin) => ({ cid, ...(name !== '' && { name: name.slice(0, NAME_MAX) }) })

const requesterOf = ({ by }: ChangeOptions) => ({
  ...(by?.user !== undefined && { user: by.user }),
  ...(by?.address !== undefined && { from: by.address }),
})
