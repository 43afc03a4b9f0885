import { hash } from 'node:crypto'
import { Agent, request } from 'node:http'
import { makeBlockKnown } from '@cluster/testkit'
import { expect } from 'vitest'
import { expectGoodStart, within } from './checks.ts'
import type { Peer } from './peer.ts'

const ALPHABET = 'abcdefghijklmnopqrstuvwxyz234567'
const CID_LENGTH = 59

/** Computes the CID (v1, raw) of some bytes, which need not be stored anywhere. */
export function cidOf(text: string | Buffer): string {
  const bytes = Buffer.from(`01551220${hash('sha256', text)}00`, 'hex')
  // A string that is built character by character takes nearly 2 kB, and benchmarks keep millions of CIDs.
  const out = Buffer.allocUnsafe(CID_LENGTH).fill('b')
  for (let at = 1, bit = 0; at < CID_LENGTH; at++, bit += 5)
    out[at] = ALPHABET.charCodeAt((bytes.readUInt16BE(bit >> 3) >> (11 - (bit & 7))) & 31)
  const cid = out.toString('latin1')
  makeBlockKnown(cid, text)
  return cid
}

const agent = new Agent({ keepAlive: true })

/** Pins over REST and resolves when acknowledged. Uses plain node:http to leave more CPU for the peers. */
export function pin(peer: Peer, cid: string, query = ''): Promise<void> {
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(30_000)
    const sent = request(`${peer.restUrl}/pins/${cid}${query}`, { method: 'POST', agent, signal }, (response) => {
      let body = ''
      response.setEncoding('utf8').on('data', (chunk) => {
        body += chunk
      })
      response.once('error', reject).once('end', () => {
        if (response.statusCode === 200) resolve()
        else reject(new Error(`pinning ${cid} on ${peer.name}: ${response.statusCode} ${body}`))
      })
    })
    sent.once('error', reject).end()
  })
}

export async function unpin(peer: Peer, cid: string): Promise<void> {
  const response = await fetch(`${peer.restUrl}/pins/${cid}`, { method: 'DELETE', signal: AbortSignal.timeout(30_000) })
  if (!response.ok) throw new Error(`unpinning ${cid} on ${peer.name}: ${response.status} ${await response.text()}`)
  await response.arrayBuffer()
}

/** Returns the CIDs in this peer's pinset. */
export async function allocations(peer: Peer, query = ''): Promise<Set<string>> {
  const response = await fetch(`${peer.restUrl}/allocations${query}`, { signal: AbortSignal.timeout(30_000) })
  if (response.status === 204) return new Set()
  if (!response.ok) throw new Error(`listing on ${peer.name}: ${response.status} ${await response.text()}`)
  const lines = (await response.text()).split('\n').filter((line) => line !== '')
  return new Set(lines.map((line) => String(JSON.parse(line).cid)))
}

export async function expectPins(peer: Peer, cids: Iterable<string>, query = ''): Promise<void> {
  const held = await allocations(peer, query)
  const missing = [...cids].filter((cid) => !held.has(cid))
  expect(missing, `acknowledged pins that ${peer.name} does not have`).toEqual([])
}

/** Adds a small file and returns its CID. */
export async function addText(peer: Peer, name: string, text: string, query = ''): Promise<string> {
  const form = new FormData()
  form.append('file', new Blob([text]), name)
  const response = await fetch(`${peer.restUrl}/add?stream-channels=false${query}`, { method: 'POST', body: form })
  const body = await response.text()
  if (!response.ok) throw new Error(`adding on ${peer.name}: ${response.status} ${body}`)
  return String(JSON.parse(body)[0].cid)
}

interface StatusBody {
  peer_map: Record<string, { status: string; error: string }>
}

/** Waits until `peer` reports the status PINNED or REMOTE for every peer. */
export function pinnedEverywhere(peer: Peer, cid: string, all: readonly Peer[], timeoutMs = 20_000): Promise<void> {
  return within(timeoutMs, all, async () => {
    const response = await fetch(`${peer.restUrl}/pins/${cid}`)
    const { peer_map: peers }: StatusBody = JSON.parse(await response.text())
    const states = Object.values(peers).map(({ status, error }) => `${status} ${error}`.trim())
    expect(states.length).toBe(all.length)
    for (const state of states) expect(['pinned', 'remote']).toContain(state)
  })
}

/**
 * Writes pins at a steady rate until stopped, and records the acknowledged ones. Failed writes are counted, not
 * retried.
 */
export class SteadyWriter {
  readonly acknowledged = new Set<string>()
  failures = 0
  readonly #timer: NodeJS.Timeout
  readonly #open = new Set<Promise<void>>()
  #sent = 0

  constructor(peers: () => readonly Peer[], tag: string, perSecond: number) {
    const started = performance.now()
    const write = () => {
      const due = Math.floor(((performance.now() - started) / 1000) * perSecond)
      // Skip writes while too many are in flight, so that a stall is not followed by a burst.
      for (; this.#sent < due; this.#sent++) if (this.#open.size < OPEN_WRITES_MAX) this.#write(peers(), tag)
    }
    this.#timer = setInterval(write, 5)
  }

  async stop(): Promise<ReadonlySet<string>> {
    clearInterval(this.#timer)
    await Promise.all(this.#open)
    return this.acknowledged
  }

  #write(targets: readonly Peer[], tag: string): void {
    const cid = cidOf(`${tag} ${this.#sent}`)
    const target = targets[this.#sent % targets.length]
    const write = (target === undefined ? Promise.reject(new Error('no peer is running')) : pin(target, cid))
      .then(
        () => void this.acknowledged.add(cid),
        () => void this.failures++,
      )
      .finally(() => this.#open.delete(write))
    this.#open.add(write)
  }
}

const OPEN_WRITES_MAX = 64

/** Pins `count` CIDs at once, and returns them. */
export async function pinSome(peer: Peer, tag: string, count = 5): Promise<string[]> {
  const cids = Array.from({ length: count }, (_, n) => cidOf(`${tag} ${n}`))
  await Promise.all(cids.map((cid) => pin(peer, cid)))
  return cids
}

/** Waits until the peers are ready, and checks that they have the pins and form one cluster. */
export async function expectAllWith(peers: readonly Peer[], cids: readonly string[]): Promise<void> {
  await Promise.all(peers.map((peer) => peer.ready(60_000)))
  for (const peer of peers) await expectPins(peer, cids)
  await within(10_000, peers, () => expectGoodStart(peers))
}

/** Resolves after some more writes have been acknowledged. */
export function moreWrites(writer: SteadyWriter, peers: readonly Peer[]): Promise<void> {
  const before = writer.acknowledged.size
  return within(20_000, peers, async () => expect(writer.acknowledged.size).toBeGreaterThan(before + 100))
}
