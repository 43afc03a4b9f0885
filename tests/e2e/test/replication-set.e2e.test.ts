import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cluster/rest-api/client'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { enableGateway, openLink } from '../src/gateway.ts'

const SLOW_MS = 60_000

it.each(['raft', 'crdt'] as const)(
  'one command lowers the replication of a %s cluster while a peer is off, and the content stays readable',
  async (consensus) => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, consensus === 'crdt' ? { consensus } : {})
    const [first, second, absent] = peers
    if (!first || !second || !absent) throw new Error('the cluster needs three peers')
    await absent.configure({ 'cluster.replication_factor_min': 3, 'cluster.replication_factor_max': 3 })
    await enableGateway(second, { serve: 'published' })
    if (consensus === 'raft') await cluster.startFixed()
    else {
      for (const peer of peers) {
        await peer.writePeerstore(peers)
        await peer.configure({ 'consensus.crdt.trusted_peers': peers.map(({ id }) => id) })
        peer.start()
      }
      for (const peer of peers) await peer.ready()
    }
    const soon = (check: () => Promise<unknown>) => within(SLOW_MS, peers, async () => void (await check()))
    const health = async () => (await first.ctl('health')).stdout
    await soon(async () => expect(await first.ctlOk('peers', 'ls')).toMatch(/(?=.*peer1)(?=.*peer2)/s))
    await soon(async () => expect(await health()).toContain('different settings: cluster.replication_factor_min'))
    const files = new Map<string, string>()
    for (const name of ['a', 'b']) {
      await writeFile(join(cluster.folder, name), name.repeat(300_000))
      files.set((await first.ctlOk('add', '-Q', '--wait', join(cluster.folder, name))).trim(), name.repeat(300_000))
    }

    await absent.stop()
    expect(await first.ctlOk('replication', 'set', '2', '--existing')).toContain('2 changed, 0 failed')
    absent.start()
    await absent.ready()
    await soon(async () =>
      expect((await absent.ctlOk('replication')).match(/\| 2 \| from the cluster/g)).toHaveLength(3),
    )
    expect(await health()).not.toContain('different settings')

    await first.ctlOk('moves', '--watch')
    await first.ctlOk('ipfs', 'gc')
    for (const [cid, content] of files) {
      expect((await first.ctlOk('status', cid)).match(/PINNED/g)).toHaveLength(2)
      await first.ctlOk('verify', cid)
      expect(await absent.ctlOk('cat', cid)).toBe(content)
    }

    const client = createClient({ host: second.restUrl })
    const { cid, url } = await client.upload(Buffer.from('with the new default'), { publish: true })
    expect(`${(await openLink(url)).body}`).toBe('with the new default')
    expect((await client.allocation(cid)).allocations).toHaveLength(2)
  },
)
