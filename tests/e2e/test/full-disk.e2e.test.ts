import { statSync } from 'node:fs'
import { join } from 'node:path'
import { NEEDS_ROOT } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { expectFullPeerToRecover, expectOversizedUploadToStop, SmallDisks } from '../src/full-disk.ts'
import { fillDisk, MB, noiseFile } from '../src/small-disk.ts'

describe('with an embedded node', NEEDS_ROOT, () => {
  it('an upload larger than every disk stops at the reserve', () => expectOversizedUploadToStop('embedded'))

  it('a peer with 0 bytes free starts, reads, unpins and collects', () => expectFullPeerToRecover('embedded'))

  it('a node whose own disk has 0 bytes free starts and collects', async () => {
    await using disks = await SmallDisks.create()
    const { cluster } = disks
    const disk = await disks.mount('blocks', 120 * MB)
    const peer = await cluster.addPeer()
    await peer.configure({ 'ipfs_connector.embedded.folder': disk })
    await cluster.startFixed()
    // With --no-pin, the upload's lease would keep the blocks for a minute after the restart.
    const cid = await peer.ctlOk('add', '-Q', '--wait', await noiseFile(cluster, 'garbage', 20 * MB))
    await peer.ctlOk('pin', 'rm', '--wait', cid.trim())
    await peer.kill()
    fillDisk(disk)
    peer.start()
    await peer.ready()
    await peer.ctlOk('ipfs', 'gc')
    await within(20_000, [peer], async () => expect(statSync(join(disk, 'ballast')).size).toBe(15 * MB))
  })
})
