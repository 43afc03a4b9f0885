import type { Socket } from 'node:net'
import { scheduleRequest } from './request-scheduler.ts'
import type { TrackedListener } from './tracked-response.ts'

/**
 * Maximum pipelined requests queued per connection. No real client needs more, and each queued request keeps its
 * headers in memory.
 */
const WAITING_MAX = 1_000

/**
 * Handles the pipelined requests of a connection one at a time. By default, Node handles them concurrently, and buffers
 * the later responses until the first has been sent. A client that never reads could then exhaust the server's memory.
 */
export function oneAtATime(handle: TrackedListener, isSelfLimited = false): TrackedListener {
  /** The unfinished requests of each connection. The first is in progress. */
  const queues = new WeakMap<Socket, (() => void)[]>()
  const queueOf = (socket: Socket): (() => void)[] => queues.getOrInsert(socket, [])
  return (req, res) => {
    const { socket } = req
    // The connection is closed when its queue overflows, but Node may already have parsed further requests. Drop them.
    if (socket.destroyed) return
    const queue = queueOf(socket)
    const begin = () => {
      res.on('close', () => {
        queue.shift()
        queue[0]?.()
      })
      scheduleRequest(req, res, () => handle(req, res), isSelfLimited)
    }
    if (queue.push(begin) === 1) return begin()
    if (queue.length <= 1 + WAITING_MAX) return
    // The queue has overflowed, so drop the connection. An error response is not possible, because responses must be
    // sent in request order.
    queue.length = 0
    socket.destroy()
  }
}
