import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Upload } from '@aws-sdk/lib-storage'
import { checkBytes, Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { checkContent, fromKubo } from '../bench/read-content.ts'
import { noise } from '../src/noise.ts'
import { bytesOf, cidOfObject, sdkFor } from '../src/s3-clients.ts'
import { startS3Cluster, threeOf } from '../src/s3-cluster.ts'

const Bucket = 'bucket'

async function inPrivateSwarm(kubo: Kubo, swarmKey: string): Promise<Kubo> {
  await kubo.kill('SIGTERM')
  await writeFile(join(kubo.folder, 'swarm.key'), `/key/swarm/psk/1.0.0/\n/base16/\n${swarmKey}\n`)
  await kubo.restart()
  return kubo
}

describe('with real Kubo', skipFor(await kuboMissing()), () => {
  it('peers in a private swarm store objects with the CIDs of Kubo, while one of them is off', async () => {
    await using stack = new AsyncDisposableStack()
    const swarmKey = randomBytes(32).toString('hex')
    const start = async () => inPrivateSwarm(stack.use(await Kubo.start()), swarmKey)
    const kubos = [await start(), await start(), await start()] as const
    const cluster = stack.use(
      await startS3Cluster({
        nodes: kubos.map(({ api }) => ({ kubo: api })),
        settings: { 'ipfs_connector.ipfshttp.private_swarm': true },
      }),
    )
    const [first, second, off] = threeOf(cluster)
    await Promise.all([off.stop(), kubos[2].kill()])
    const [writer, reader] = [sdkFor(cluster.endpointOf(first)), sdkFor(cluster.endpointOf(second))]
    await writer.createBucket({ Bucket })

    for (const size of [0, 1_000, 3_000_000, 50_000_000]) {
      const [Key, Body] = [`${size}`, noise(`${size}`)(size)]
      await new Upload({ client: writer, params: { Bucket, Key, Body } }).done()
      const file = join(cluster.folder, Key)
      await writeFile(file, Body)
      const cid = await kubos[0].ipfs('add', '-Q', '--only-hash', '--cid-version=1', file)
      expect(await cidOfObject(reader, Bucket, Key), Key).toBe(cid)
      for (const kubo of kubos.slice(0, 2)) {
        await kubo.ipfs('repo', 'gc')
        await checkContent(fromKubo(kubo), [[cid, file]])
      }
      await checkBytes(Key, [Body], [await bytesOf(reader, Bucket, Key)])
    }
  })

  it('a peer whose Kubo serves strangers refuses an object, and gives Kubo none of it', async () => {
    await using kubo = await Kubo.start()
    await using cluster = await startS3Cluster({ nodes: [{ kubo: kubo.api }] })
    const blocks = await kubo.ipfs('refs', 'local')
    for (const peer of cluster.peers) {
      const s3 = sdkFor(cluster.endpointOf(peer))
      const written = s3.createBucket({ Bucket }).then(() => s3.putObject({ Bucket, Key: 'diary', Body: 'private' }))
      await expect(written).rejects.toThrow('may serve strangers')
    }
    expect(await kubo.ipfs('refs', 'local')).toBe(blocks)
  })
})
