import { errorText } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import type { Peer } from '../src/peer.ts'
import type { Machine } from '../src/stored-blocks.ts'
import { collect, TIMEOUT_MS } from '../src/uploads.ts'
import type { Answer } from './possible-states.ts'

/** How a check waits for a leader. On a busy machine, an election can happen at any time. */
export const ELECTION = { timeoutMs: 90_000, intervalMs: 1_000 }

export interface Reply {
  readonly answer: Answer
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number
  readonly body: string
}

/** Sends a write request. Never rejects. */
export async function send(
  method: 'POST' | 'DELETE',
  url: string,
  signal = AbortSignal.timeout(TIMEOUT_MS),
  form?: FormData,
): Promise<Reply> {
  try {
    const response = await fetch(url, { method, signal, body: form ?? null })
    const body = await response.text()
    return { answer: answerOf(response.status), status: response.status, body }
  } catch (err) {
    return lost(err)
  }
}

export async function read(peer: Peer, path: string): Promise<string> {
  const { headers = {} } = peer.setup
  const response = await fetch(`${peer.restUrl}${path}`, { headers, signal: AbortSignal.timeout(TIMEOUT_MS) })
  const text = await response.text()
  if (!response.ok) throw new Error(`${path} on ${peer.name}: ${response.status} ${text}`)
  return text
}

/** Reads a newline-delimited JSON list. */
export async function readLines<T>(peer: Peer, path: string): Promise<readonly T[]> {
  const lines = (await read(peer, path)).split('\n').filter((line) => line !== '')
  return lines.map((line): T => JSON.parse(line))
}

/** Runs a collection. Only the lack of a leader is a reason to try again. */
export async function awaitCollection(machine: Machine, { isForced = false } = {}): Promise<void> {
  const attempt = () =>
    collect(machine, { isForced }).catch((err: unknown) => {
      if (errorText(err).includes('cannot catch up')) throw err
      return err
    })
  const failure = await eventually(attempt, ELECTION)
  if (failure !== undefined) throw failure
}

export const forceCollection = ({ peer }: { readonly peer: Peer }): Promise<void> =>
  awaitCollection({ peer }, { isForced: true })

export const lost = (err: unknown): Reply => ({ answer: 'lost', status: 0, body: String(err) })

const answerOf = (status: number): Answer => {
  if (status < 300) return 'done'
  return status < 500 ? 'refused' : 'lost'
}
