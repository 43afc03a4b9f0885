import type { ChangeOptions, Logger, PeerId, Pin } from '@cluster/interface'

/** Pin names can be arbitrarily long, so they are truncated in log lines. */
const NAME_MAX = 100

type Deps = { readonly logger: Logger }

/**
 * Logs a pinset change and who requested it. Only the peer that received the request logs this line; the other peers
 * log just their own pinning and unpinning.
 */
export function logPinned({ logger }: Deps, pin: Pin, options: ChangeOptions): void {
  const { cid, pinUpdate } = pin
  if (pinUpdate === undefined || pinUpdate === cid)
    logger.info('pinset: pin', { ...named(pin), ...requesterOf(options) })
  else logger.info('pinset: update', { ...named(pin), of: pinUpdate, ...requesterOf(options) })
}

/** Logs an unpin. `why` gives the reason when no user requested the unpin, for example because the pin expired. */
export function logUnpinned({ logger }: Deps, pin: Pin, { why, ...options }: { why?: string } & ChangeOptions): void {
  logger.info('pinset: unpin', { ...named(pin), ...(why !== undefined && { why }), ...requesterOf(options) })
}

/**
 * Logs a request to add or remove a peer. Every peer logs the resulting peerset change separately, when raft applies
 * it. For a removal that can be much later, because the departing peer's pins are first copied to other peers.
 */
export function logPeerRequest(
  { logger }: Deps,
  what: 'add' | 'remove' | 'drain',
  peer: PeerId,
  options: ChangeOptions,
): void {
  logger.info(`peerset: asked to ${what} a peer`, { peer, ...requesterOf(options) })
}

/**
 * Logs a change of a peer's drain or maintenance state. `until` is in Unix milliseconds; 0 means that the state has
 * ended.
 */
export function logAdminState(
  { logger }: Deps,
  what: 'drain' | 'maintenance',
  { peer, until }: { peer: PeerId; until: number },
  options: ChangeOptions,
): void {
  const text =
    what === 'drain' ? 'a peer is no longer drained' : `maintenance of a peer ${until > 0 ? 'begins' : 'ends'}`
  const end = until > 0 && { until: new Date(until).toISOString() }
  logger.info(`peerset: ${text}`, { peer, ...end, ...requesterOf(options) })
}

/** Logs a single line for a whole bulk change, which may cover millions of pins. */
export function logBulkChange({ logger }: Deps, command: string, fields: object, options: ChangeOptions): void {
  const text = command === 'restore' ? 'pinset: restored from a backup' : 'pinset: bulk change'
  logger.info(text, { command, ...fields, ...requesterOf(options) })
}

export function logAccountChange({ logger }: Deps, text: string, fields: object, options: ChangeOptions): void {
  logger.info(`accounts: ${text}`, { ...fields, ...requesterOf(options) })
}

export function logPurge({ logger }: Deps, operation: string | undefined, options: ChangeOptions): void {
  logger.info('history: ending the undo grace period, so that removed content can be garbage-collected', {
    operation: operation ?? 'all',
    ...requesterOf(options),
  })
}

const named = ({ cid, name }: Pin) => ({ cid, ...(name !== '' && { name: name.slice(0, NAME_MAX) }) })

const requesterOf = ({ by }: ChangeOptions) => ({
  ...(by?.user !== undefined && { user: by.user }),
  ...(by?.address !== undefined && { from: by.address }),
})
