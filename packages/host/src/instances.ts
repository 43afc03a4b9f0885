import { randomBytes } from 'node:crypto'
import { errorText, type Logger } from '@cluster/interface'
import { asError } from '@cluster/runtime'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'

const PING = '/ipfs/ping/1.0.0'
/**
 * The protocol that tells a process that another process has the same peer identity. The notification says where the
 * other process runs.
 */
const DUPLICATE_IDENTITY = '/ipfs-cluster-typescript/twin/1.0.0'
/**
 * Timeout for a response from a remote process. It is needed because a connection still looks open for a while after
 * its remote end has disappeared.
 */
const TIMEOUT_MS = 5_000
/** Maximum size of a duplicate identity notification. */
const LOCATION_MAX = 4_096

const INSTANCE_DIGITS = 16
/**
 * How many of the `INSTANCE_DIGITS` hex digits in the agent version encode the process's start time, in milliseconds
 * since the Unix epoch.
 */
const TIME_DIGITS = 11
/** The earliest plausible start time of a process. If an agent version contains an earlier time, that time is ignored. */
const FIRST_TIME = Date.UTC(2026, 11)

/**
 * Returns the agent version that libp2p announces for this process. Its suffix is unique per process, so that other
 * peers can detect duplicate identities. `startedAt` (Unix milliseconds) lets them tell which process started later.
 */
export function instanceAgent(agent: string, startedAt?: number): string {
  const time = startedAt === undefined ? '' : Math.floor(startedAt).toString(16).padStart(TIME_DIGITS, '0')
  const random = randomBytes(INSTANCE_DIGITS / 2).toString('hex')
  return `${agent}/${time}${random.slice(time.length)}`
}

function startOf(instance: string): number | undefined {
  const time = Number.parseInt(instance.slice(0, TIME_DIGITS), 16)
  return time >= FIRST_TIME ? time : undefined
}

const instanceOf = (agentVersion: string | undefined): string | undefined =>
  /^ipfs-cluster-typescript\/[^/]+\/([0-9a-f]{16})$/.exec(agentVersion ?? '')?.[1]

interface Seen {
  readonly instance: string
  readonly listens: readonly string[]
}

/**
 * Detects two processes that use the same peer identity, for example after a data directory was copied to another
 * machine. Raft cannot tell their votes and acknowledgements apart, so committed log entries could be lost. Logs an
 * error and tells the process that started later to exit.
 */
export function watchInstances(host: Libp2p, logger: Logger): void {
  const seen = new WeakMap<Connection, Seen>()
  const reported = new Set<string>()
  const compare = async (one: Connection, other: Connection, pair: string): Promise<void> => {
    reported.add(pair)
    const alive = await Promise.all([one, other].map((each) => isAlive(each, TIMEOUT_MS)))
    if (!alive.every(Boolean)) {
      reported.delete(pair)
      return
    }
    const [first, second] = [other, one].map((connection) => locationOf(connection, seen.get(connection)))
    logger.error(
      `two processes run with the identity of ${one.remotePeer}: one at ${first}, one at ${second}. ` +
        'Stop the process that uses the copied configuration, and run `ipfs-cluster-service reset` there to give it its own identity',
    )
    const later = laterOf(one, other)
    if (later === undefined) return
    await notifyDuplicate(later, later === one ? (first ?? '') : (second ?? '')).catch((err: unknown) => {
      // Forget this pair of processes, so that the notification is retried when either of them reconnects.
      reported.delete(pair)
      logger.debug(`cannot notify ${one.remotePeer} of its duplicate identity`, { why: errorText(err) })
    })
  }
  const startedAt = (connection: Connection) => startOf(seen.get(connection)?.instance ?? '')
  const laterOf = (one: Connection, other: Connection): Connection | undefined => {
    const [first, second] = [startedAt(one), startedAt(other)]
    if (first === undefined || second === undefined) return undefined
    return first > second ? one : other
  }
  host.addEventListener('peer:identify', ({ detail: { agentVersion, connection, peerId, listenAddrs } }) => {
    const instance = instanceOf(agentVersion)
    if (instance === undefined) return
    seen.set(connection, { instance, listens: listenAddrs.map(String) })
    for (const other of host.getConnections(peerId)) {
      const known = seen.get(other)?.instance
      if (other === connection || known === undefined || known === instance) continue
      const pair = [peerId, ...[known, instance].sort()].join()
      if (!reported.has(pair)) void compare(connection, other, pair)
    }
  })
}

/**
 * Describes where a remote process runs, using the remote address of the connection. For an inbound connection, that
 * address has an ephemeral port, so the description also includes the listen addresses of the process.
 */
const locationOf = ({ direction, remoteAddr }: Connection, seen: Seen | undefined): string =>
  direction === 'outbound' || !seen?.listens.length
    ? String(remoteAddr)
    : `${remoteAddr} (listening on ${seen.listens.join(', ')})`

/** Whether the remote end of a connection still responds. */
export async function isAlive(connection: Connection, timeoutMs: number): Promise<boolean> {
  try {
    // `newStream` only resolves once the remote end has accepted the protocol, which proves that it is alive.
    const stream = await connection.newStream(PING, { signal: AbortSignal.timeout(timeoutMs), maxOutboundStreams: 8 })
    stream.abort(new Error('liveness probe complete'))
    return true
  } catch {
    return false
  }
}

async function notifyDuplicate(connection: Connection, location: string): Promise<void> {
  const stream = await connection.newStream(DUPLICATE_IDENTITY, { signal: AbortSignal.timeout(TIMEOUT_MS) })
  stream.send(new TextEncoder().encode(location.slice(0, LOCATION_MAX)))
  await stream.close({ signal: AbortSignal.timeout(TIMEOUT_MS) })
}

/**
 * Calls `listener` when a peer reports that another process has the same identity as this one and started earlier.
 * `location` says where that process runs. Any peer with the secret can send such a report, so the listener must check
 * that `from` is a member. Call this before the host starts.
 */
export async function onDuplicateIdentity(
  host: Libp2p,
  listener: (location: string, from: string) => void,
): Promise<void> {
  const read = async (stream: Stream, from: string): Promise<void> => {
    let location = ''
    for await (const chunk of stream) {
      location += new TextDecoder().decode(chunk.subarray())
      if (location.length > LOCATION_MAX) throw new Error('too long')
    }
    listener(location, from)
  }
  await host.handle(DUPLICATE_IDENTITY, (stream, connection) => {
    read(stream, connection.remotePeer.toString()).catch((err: unknown) => stream.abort(asError(err)))
  })
}
