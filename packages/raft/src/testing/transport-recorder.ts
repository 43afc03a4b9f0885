// biome-ignore lint/correctness/noUndeclaredDependencies: the project that runs the suite supplies Vitest
import { vi } from 'vitest'
import type { Entry, NodeId, Request, Response } from '../core/types.ts'
import type { IncomingSnapshot, RaftTransport, SnapshotSource } from '../ports.ts'
import { snapshotMeta } from './entries.ts'

/** Wraps a transport and records everything it reports. */
export class Recorder {
  readonly id: NodeId
  readonly transport: RaftTransport
  readonly requests: Request[] = []
  readonly responses: Response[] = []
  readonly unreachable: { to: NodeId; id: number }[] = []
  readonly disconnected: NodeId[] = []
  answer: (request: Request, payload: IncomingSnapshot | undefined) => Promise<Response | undefined> = async (
    request,
  ) => answerTo(request)

  constructor({ id, transport }: { readonly id: NodeId; readonly transport: RaftTransport }) {
    this.id = id
    this.transport = transport
    transport.onRequest((request, payload) => {
      this.requests.push(request)
      return this.answer(request, payload)
    })
    transport.onResponse((response) => this.responses.push(response))
    transport.onUnreachable((to, id) => this.unreachable.push({ to, id }))
    transport.onDisconnected((peer) => this.disconnected.push(peer))
  }

  header(to: Recorder, id: number) {
    return { id, from: this.id, to: to.id, term: 7 }
  }

  append(to: Recorder, id: number, entries: readonly Entry[] = []): void {
    this.transport.send({ ...this.header(to, id), type: 'append', prevIndex: 4, prevTerm: 3, commit: 2, entries })
  }
}

/** A successful response to `request`. */
export function answerTo(request: Request): Response {
  const header = { id: request.id, from: request.to, to: request.from, term: 9 }
  switch (request.type) {
    case 'append':
      return { ...header, type: 'append-response', success: true, lastIndex: 12, noRetryBackoff: false }
    case 'heartbeat':
      return { ...header, type: 'heartbeat-response', success: true, lastIndex: 12 }
    case 'vote':
      return { ...header, type: 'vote-response', granted: true }
    case 'pre-vote':
      return { ...header, type: 'pre-vote-response', granted: true }
    case 'snapshot':
      return { ...header, type: 'snapshot-response', success: true, index: request.meta.index }
    case 'timeout-now':
      return { ...header, type: 'timeout-now-response' }
  }
}

export const withoutId = (request: Request): Request => ({ ...request, id: 0 })

export const until = (check: () => void): Promise<void> => vi.waitFor(check, { interval: 2, timeout: 20_000 })

/** Creates a snapshot source that yields `chunks`. `pause` is awaited before each chunk. */
export function sourceOf(chunks: readonly Uint8Array[], pause: () => Promise<void> = async () => undefined) {
  const state = { closed: 0, read: 0 }
  const source: SnapshotSource = {
    meta: snapshotMeta(40, 6),
    size: chunks.reduce((size, chunk) => size + chunk.length, 0),
    read: async function* () {
      for (const chunk of chunks) {
        await pause()
        state.read += chunk.length
        yield chunk
      }
    },
    close: async () => void state.closed++,
  }
  return { source, state }
}
