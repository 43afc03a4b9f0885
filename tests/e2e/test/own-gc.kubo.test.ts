import type { Kubo } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { PeerWithKubo } from '../src/peer-with-kubo.ts'

const ADDS = 20

/** Collects garbage continuously, as a script or `ipfs daemon --enable-gc` on a nearly full disk would. */
async function collecting(kubo: Kubo, work: () => Promise<void>): Promise<void> {
  let isDone = false
  const collector = (async () => {
    while (!isDone) await (await fetch(`${kubo.url}/repo/gc`, { method: 'POST' })).text()
  })()
  try {
    await work()
  } finally {
    isDone = true
    await collector
  }
}

describe("Kubo's own garbage collection", () => {
  it('does not remove blocks of an add in progress', async () => {
    await using one = await PeerWithKubo.start()
    const { kubo, peer } = one
    const pins = async () => (await kubo.ipfs('pin', 'ls', '--type=recursive', '--quiet')).trim().split('\n').length
    const before = await pins()
    await collecting(kubo, async () => {
      for (let i = 0; i < ADDS; i++) {
        const form = new FormData()
        for (let n = 0; n < 5; n++) form.append('file', new Blob([`${i} ${n}`.repeat(100_000)]), `folder/${n}`)
        const added = await fetch(`${peer.restUrl}/add?wrap-with-directory=true`, { method: 'POST', body: form })
        expect(added.status, await added.text()).toBe(200)
      }
      await within(60_000, [peer], async () => {
        const status = await peer.ctlOk('status')
        expect(status.match(/ PINNED /g)).toHaveLength(ADDS)
      })
    })
    // The leases that protected the adds from garbage collection must be removed too, leaving one pin per add.
    await within(20_000, [peer], async () => expect(await pins()).toBe(before + ADDS))
    expect(await peer.ctlOk('verify', '--full')).not.toMatch(/missing|damaged|corrupt/i)
  })

  it("does not remove a user's directly pinned block when the cluster unpins its DAG", async () => {
    await using one = await PeerWithKubo.start()
    const { kubo, peer } = one
    const files = Array.from({ length: ADDS }, (_, i) => one.file(`${i}`, `${i} `.repeat(200_000)))
    const cids = (await kubo.ipfs('add', '--pin=false', '--quiet', ...(await Promise.all(files)))).trim().split('\n')
    await kubo.ipfs('pin', 'add', '--recursive=false', '--name=notes', ...cids)
    for (const cid of cids) await fetch(`${peer.restUrl}/pins/${cid}`, { method: 'POST' })
    await within(60_000, [peer], async () => expect((await peer.ctlOk('status')).match(/ PINNED /g)).toHaveLength(ADDS))
    await collecting(kubo, async () => {
      for (const cid of cids) await fetch(`${peer.restUrl}/pins/${cid}`, { method: 'DELETE' })
      await within(60_000, [peer], async () => {
        const direct = await kubo.ipfs('pin', 'ls', '--type=direct', '--quiet')
        expect(direct.trim().split('\n').sort()).toEqual(cids.toSorted())
      })
    })
    for (const cid of cids) await kubo.ipfs('block', 'stat', '--offline', cid)
  })
})
