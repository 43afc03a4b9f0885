import type { CheckOptions, Priority } from './check.ts'

const SLOTS_PER_LANE = 16
const SLOTS_PER_CLIENT: Readonly<Record<Priority, number>> = {
  handover: 8,
  retention: 16,
  quota: 4,
  verify: 8,
  scrub: 1,
}

interface Client {
  running: number
  readonly waiting: Set<() => void>
}

interface Lane {
  running: number
  /** In the order of their turns. */
  readonly clients: Map<CheckOptions['client'], Client>
}

export const laneOf = ({ priority, depth, isSmall }: CheckOptions): string =>
  `${priority} ${depth === 'whole' && !isSmall ? 'long' : 'short'}`

/**
 * Decides when a check may read. A read can take hours, so a place at the head of the queue would not help an urgent
 * one. Instead, each priority has reserved slots: one lane for its short reads, and one for its long ones.
 */
export class CheckQueue {
  readonly #lanes = new Map<string, Lane>()

  /** Waits for a slot, which the result releases. */
  enter(options: CheckOptions): Promise<Disposable> {
    const { priority, signal } = options
    signal?.throwIfAborted()
    const lane = this.#lanes.getOrInsert(laneOf(options), { running: 0, clients: new Map() })
    const client = lane.clients.getOrInsert(options.client, { running: 0, waiting: new Set() })
    const { promise, resolve, reject } = Promise.withResolvers<Disposable>()
    const advance = () => {
      if (client.running + client.waiting.size === 0) lane.clients.delete(options.client)
      startNext(lane, SLOTS_PER_CLIENT[priority])
    }
    const release = () => {
      lane.running--
      client.running--
      advance()
    }
    const start = () => {
      signal?.removeEventListener('abort', cancel)
      resolve({ [Symbol.dispose]: release })
    }
    const cancel = () => {
      client.waiting.delete(start)
      reject(signal?.reason)
      advance()
    }
    signal?.addEventListener('abort', cancel, { once: true })
    client.waiting.add(start)
    advance()
    return promise
  }
}

function startNext(lane: Lane, slotsPerClient: number): void {
  if (lane.running >= SLOTS_PER_LANE) return
  for (const [name, client] of lane.clients) {
    const [start] = client.waiting
    if (start === undefined || client.running >= slotsPerClient) continue
    lane.clients.delete(name)
    lane.clients.set(name, client)
    client.waiting.delete(start)
    lane.running++
    client.running++
    start()
    return
  }
}
