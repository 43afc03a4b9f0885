import type { Socket } from 'node:net'
import type { GoListener } from './go-response.ts'
import { beginRequest } from './turns.ts'

/** The most requests that may wait on one connection. Nobody needs more, and each needs memory for its headers. */
const WAITING_MAX = 1_000

/**
 * Handles the requests of a connection one after the other. A client may send many without waiting for answers. Node
 * would handle them all at once, and keep the answers in memory until the first one was sent. A client that reads
 * nothing could fill the memory in this way.
 */
export function inTurn(handle: GoListener): GoListener {
  /** The requests of each connection that have no complete answer yet. The first one is being handled. */
  const lines = new WeakMap<Socket, (() => void)[]>()
  const lineOf = (socket: Socket): (() => void)[] => {
    let line = lines.get(socket)
    if (line === undefined) {
      line = []
      lines.set(socket, line)
    }
    return line
  }
  return (req, res) => {
    const { socket } = req
    // Requests that came together with the one too many.
    if (socket.destroyed) return
    const line = lineOf(socket)
    const begin = () => {
      res.on('close', () => {
        line.shift()
        line[0]?.()
      })
      beginRequest(req, res, () => handle(req, res))
    }
    if (line.push(begin) === 1) return begin()
    if (line.length <= 1 + WAITING_MAX) return
    // An error cannot be sent, because the earlier requests must be answered first.
    line.length = 0
    socket.destroy()
  }
}
