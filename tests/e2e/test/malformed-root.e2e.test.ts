import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CarBufferWriter } from '@ipld/car'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { blockOf, CHUNK, chunkOf } from '../src/contents.ts'

const SIZE = 2 ** 31

/** A file of 2 GiB that repeats one chunk. Releases up to 1.3.0 wrote five arbitrary bytes in place of such a size. */
function malformedFile() {
  const leaf = blockOf(chunkOf('disk'))
  const Links = Array.from({ length: SIZE / CHUNK }, () => ({ Name: '', Hash: CID.parse(leaf.cid), Tsize: CHUNK }))
  const [type, fileSize, blockSize] = ['0802', '1800ffffffff', '20808010']
  const Data = Buffer.from(type + fileSize + blockSize.repeat(Links.length), 'hex')
  const root = blockOf(dagPb.encode({ Data, Links }), dagPb.code)
  const writer = CarBufferWriter.createWriter(new ArrayBuffer(1 << 20), { roots: [CID.parse(root.cid)] })
  for (const { cid, data } of [root, leaf]) writer.write({ cid: CID.parse(cid), bytes: data })
  return { cid: root.cid, car: writer.close({ resize: true }), chunk: leaf.data }
}

it('verify --full names a stored file whose root is malformed, and its content can be read', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  await cluster.startFixed()
  const [{ cid, car, chunk }, file] = [malformedFile(), join(cluster.folder, 'image.car')]
  await writeFile(file, car)
  await peer.ctlOk('add', '--format', 'car', '--name', 'image', '--wait', file)

  expect(await peer.ctl('verify', '--full')).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(`! ${cid} | image: a release up to 1.3.0 has stored a malformed size`),
  })
  const end = await fetch(`${peer.restUrl}/content/ipfs/${cid}`, { headers: { range: 'bytes=-32' } })
  expect(end.headers.get('content-range')).toBe(`bytes ${SIZE - 32}-${SIZE - 1}/${SIZE}`)
  expect([...(await end.bytes())]).toEqual([...chunk.subarray(-32)])
})
