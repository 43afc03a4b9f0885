import { cp, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { NEEDS_ROOT } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { expectFullPeerToRecover, expectOversizedUploadToStop, SmallDisks } from '../src/full-disk.ts'
import { pinnedEverywhere } from '../src/pins.ts'
import { MB, noiseFile } from '../src/small-disk.ts'

describe('with Kubo', NEEDS_ROOT, () => {
  it('an upload larger than every disk stops at the reserve', () => expectOversizedUploadToStop('kubo'))

  it('a peer with 0 bytes free starts, reads, unpins and collects', () => expectFullPeerToRecover('kubo'))

  it('the disk that holds the blocks counts, not the small disk of the repository', async () => {
    await using disks = await SmallDisks.create()
    const { cluster } = disks
    const blocks = join(await disks.mount('data', 200 * MB), 'blocks')
    const kubo = await disks.kuboOn(await disks.mount('system', 20 * MB), async (repo) => {
      await cp(join(repo, 'blocks'), blocks, { recursive: true })
      await rm(join(repo, 'blocks'), { recursive: true })
      await symlink(blocks, join(repo, 'blocks'))
    })
    const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
    await cluster.startFixed()
    await within(10_000, [peer], async () =>
      expect(await peer.ctlOk('health', 'metrics', 'freespace')).toMatch(/freespace: (19\d|200) MB/),
    )
    const cid = (await peer.ctlOk('add', '-Q', await noiseFile(cluster, 'large', 42 * MB))).trim()
    await pinnedEverywhere(peer, cid, [peer])
  })
})
