import type { ChangeOptions, PeerId, Pin } from '@cluster/interface'
import type { ClusterParts } from './parts.ts'

/** Names can have any length, but lines of the log must stay short. */
const NAME_MAX = 100

type Parts = Pick<ClusterParts, 'logger'>

/**
 * Logs a change of the pinset and who has asked for it, on the peer that got the request. The other peers only log what
 * they do about it.
 */
export function tellPin({ logger }: Parts, pin: Pin, options: ChangeOptions): void {
  const { cid, pinUpdate } = pin
  if (pinUpdate === undefined || pinUpdate === cid) logger.info('pinset: pin', { ...named(pin), ...askerOf(options) })
  else logger.info('pinset: update', { ...named(pin), of: pinUpdate, ...askerOf(options) })
}

/** `why` is set if the peer unpins without a request. */
export function tellUnpin({ logger }: Parts, pin: Pin, { why, ...options }: { why?: string } & ChangeOptions): void {
  logger.info('pinset: unpin', { ...named(pin), ...(why !== undefined && { why }), ...askerOf(options) })
}

/**
 * Logs a request to change the peerset. Raft logs the change itself on every peer, which may be much later: before a
 * peer is removed, its pins are copied.
 */
export function tellPeerRequest(
  { logger }: Parts,
  what: 'add' | 'remove' | 'drain',
  peer: PeerId,
  options: ChangeOptions,
): void {
  logger.info(`peerset: asked to ${what} a peer`, { peer, ...askerOf(options) })
}

/** `until`: unix milliseconds; 0: it is over. */
export function tellUpkeep(
  { logger }: Parts,
  what: 'drain' | 'maintenance',
  { peer, until }: { peer: PeerId; until: number },
  options: ChangeOptions,
): void {
  const text =
    what === 'drain' ? 'a peer gets new pins again' : `maintenance of a peer ${until > 0 ? 'begins' : 'ends'}`
  const end = until > 0 && { until: new Date(until).toISOString() }
  logger.info(`peerset: ${text}`, { peer, ...end, ...askerOf(options) })
}

/** One line for all of them: there may be millions. */
export function tellBulkChange({ logger }: Parts, command: string, fields: object, options: ChangeOptions): void {
  const text = command === 'restore' ? 'pinset: restored from a backup' : 'pinset: bulk change'
  logger.info(text, { command, ...fields, ...askerOf(options) })
}

export function tellPurge({ logger }: Parts, operation: string | undefined, options: ChangeOptions): void {
  logger.info('history: purging held content', { operation: operation ?? 'all', ...askerOf(options) })
}

const named = ({ cid, name }: Pin) => ({ cid, ...(name !== '' && { name: name.slice(0, NAME_MAX) }) })

const askerOf = ({ by }: ChangeOptions) => ({
  ...(by?.user !== undefined && { user: by.user }),
  ...(by?.address !== undefined && { from: by.address }),
})
