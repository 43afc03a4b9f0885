import { randomBytes } from 'node:crypto'
import { errorText, type Logger } from '@cluster/interface'
import { asError } from '@cluster/runtime'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'

const PING = '/ipfs/ping/1.0.0'
/** The protocol that tells a process that another one with the same identity runs, and where. */
const TWIN = '/ipfs-cluster-typescript/twin/1.0.0'
/** Milliseconds. If the other end of a connection just disappears, the connection stays open for a while. */
const ANSWER_MS = 5_000
/** The most bytes of that message. */
const PLACE_MAX = 4_096

const INSTANCE_DIGITS = 16
/** So many of these digits are the time when the process started, in milliseconds since 1970. */
const TIME_DIGITS = 11
/**
 * The earliest valid start time. Releases before December 2026 send random digits in place of the time. Read as a time,
 * these mostly lie centuries ahead, so the old process counts as the later one and is told to end. It does not know
 * that protocol, and keeps running.
 */
const FIRST_TIME = Date.UTC(2026, 11)

/**
 * The agent version of a process, which libp2p tells other peers. Its end is different for each process, so that others
 * notice two processes with the same identity. `startedAt`, in milliseconds since 1970, tells which one started later.
 */
export function instanceAgent(agent: string, startedAt?: number): string {
  const time = startedAt === undefined ? '' : Math.floor(startedAt).toString(16).padStart(TIME_DIGITS, '0')
  const chance = randomBytes(INSTANCE_DIGITS / 2).toString('hex')
  return `${agent}/${time}${chance.slice(time.length)}`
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
 * Notices when two processes use the same identity, for example because a folder was copied to another machine. This is
 * dangerous: votes and answers of one count as those of the other, so that the log could lose entries. A warning is
 * logged, and the process that started later is told, so that it ends.
 */
export function watchInstances(host: Libp2p, logger: Logger): void {
  const seen = new WeakMap<Connection, Seen>()
  const said = new Set<string>()
  const compare = async (one: Connection, other: Connection, pair: string): Promise<void> => {
    said.add(pair)
    const alive = await Promise.all([one, other].map((each) => answers(each, ANSWER_MS)))
    if (!alive.every(Boolean)) {
      said.delete(pair)
      return
    }
    const [first, second] = [other, one].map((connection) => placeOf(connection, seen.get(connection)))
    logger.error(
      `two processes run with the identity of ${one.remotePeer}: one at ${first}, one at ${second}. ` +
        'Stop the one that is a copy, and run `ipfs-cluster-service init` for an identity of its own',
    )
    const later = laterOf(one, other)
    if (later === undefined) return
    await tellTwin(later, later === one ? (first ?? '') : (second ?? '')).catch((err: unknown) => {
      // The next attempt is made when one of them connects again.
      said.delete(pair)
      logger.debug(`cannot tell ${one.remotePeer} of its twin`, { why: errorText(err) })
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
      if (!said.has(pair)) void compare(connection, other, pair)
    }
  })
}

/**
 * Where a process runs. If it has opened the connection itself, the port of the address says nothing, so that the
 * addresses on which it listens are added.
 */
const placeOf = ({ direction, remoteAddr }: Connection, seen: Seen | undefined): string =>
  direction === 'outbound' || !seen?.listens.length
    ? String(remoteAddr)
    : `${remoteAddr} (listening on ${seen.listens.join(', ')})`

/** Whether the other end of a connection is still there. */
export async function answers(connection: Connection, timeoutMs: number): Promise<boolean> {
  try {
    // This resolves only after the other end has accepted the protocol.
    const stream = await connection.newStream(PING, { signal: AbortSignal.timeout(timeoutMs), maxOutboundStreams: 8 })
    stream.abort(new Error('it was only to be seen whether somebody answers'))
    return true
  } catch {
    return false
  }
}

async function tellTwin(connection: Connection, place: string): Promise<void> {
  const stream = await connection.newStream(TWIN, { signal: AbortSignal.timeout(ANSWER_MS) })
  stream.send(new TextEncoder().encode(place.slice(0, PLACE_MAX)))
  await stream.close({ signal: AbortSignal.timeout(ANSWER_MS) })
}

/**
 * Calls `listener` when a peer reports that another process has the same identity as this one and started earlier.
 * `place` says where that process runs. Any peer with the secret can say so: it is for the listener to know whether `from`
 * is a member. Call this before the host starts.
 */
export async function onDuplicateIdentity(
  host: Libp2p,
  listener: (place: string, from: string) => void,
): Promise<void> {
  const read = async (stream: Stream, from: string): Promise<void> => {
    let place = ''
    for await (const chunk of stream) {
      place += new TextDecoder().decode(chunk.subarray())
      if (place.length > PLACE_MAX) throw new Error('too long')
    }
    listener(place, from)
  }
  await host.handle(TWIN, (stream, connection) => {
    read(stream, connection.remotePeer.toString()).catch((err: unknown) => stream.abort(asError(err)))
  })
}
