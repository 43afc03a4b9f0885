import type { FakeKubo } from '@cluster/testkit'
import { expect } from 'vitest'
import { within } from './checks.ts'
import type { Peer } from './peer.ts'
import { expectPins, pin } from './pins.ts'

interface LocalStatus {
  cid: string
  peer_map: Record<string, { status: string; error: string }>
}

export interface AuditedPeer {
  readonly peer: Peer
  readonly kubo: FakeKubo
}

/** Checks a cluster's guarantees: acknowledged pins are in the pinset, and pins reported as PINNED are in IPFS. */
export class Auditor {
  readonly acknowledged = new Set<string>()
  readonly #added = new Set<string>()
  readonly #audited: readonly AuditedPeer[]

  constructor(audited: readonly AuditedPeer[]) {
    this.#audited = audited
  }

  /** Pins the CIDs and records the acknowledgements. */
  async pin(peer: Peer, cids: Iterable<string>): Promise<void> {
    for (const cid of cids) {
      await pin(peer, cid)
      this.acknowledged.add(cid)
    }
  }

  /** Records an acknowledged add, all of whose blocks must end up in IPFS. */
  added(cid: string): void {
    this.acknowledged.add(cid)
    this.#added.add(cid)
  }

  /** Checks each running peer: every pin that the peer reports as PINNED must be in the peer's IPFS node. */
  async check(): Promise<void> {
    for (const { peer, kubo } of this.#audited) {
      if (!peer.running) continue
      const claimed = (await statuses(peer)).filter(({ status }) => status === 'pinned').map(({ cid }) => cid)
      const missing = claimed.filter((cid) => !kubo.repo.pins.has(cid))
      expect(missing, `reported as PINNED by ${peer.name}, but not in its IPFS`).toEqual([])
    }
  }

  /** Waits until every peer has all acknowledged pins in its pinset and in its IPFS. Also runs `check`. */
  async converged(timeoutMs: number): Promise<void> {
    const peers = this.#audited.map(({ peer }) => peer)
    await within(timeoutMs, peers, async () => {
      await this.check()
      for (const { peer, kubo } of this.#audited) {
        await expectPins(peer, this.acknowledged)
        const all = await statuses(peer)
        const unpinned = all.filter(({ status }) => status !== 'pinned')
        expect(unpinned, `not PINNED on ${peer.name}`).toEqual([])
        const missing = [...this.acknowledged].filter((cid) => !kubo.repo.pins.has(cid))
        expect(missing, `not in the IPFS of ${peer.name}`).toEqual([])
        const lost = [...this.#added].filter((cid) => kubo.repo.lacks(cid) !== undefined)
        expect(lost, `added, but incomplete in the IPFS of ${peer.name}`).toEqual([])
      }
    })
  }
}

async function statuses(peer: Peer): Promise<readonly { cid: string; status: string; error: string }[]> {
  const response = await fetch(`${peer.restUrl}/pins?local=true`, { signal: AbortSignal.timeout(30_000) })
  const lines = (await response.text()).split('\n').filter((line) => line !== '')
  return lines.map((line) => {
    const { cid, peer_map: peers }: LocalStatus = JSON.parse(line)
    const [{ status, error } = { status: 'none', error: '' }] = Object.values(peers)
    return { cid, status, error }
  })
}
