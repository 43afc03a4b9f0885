import { Kubo } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText } from '../src/pins.ts'

const FILES = 200

/** Whether a Kubo has all blocks of a file on disk. */
const holds = async (kubo: Kubo, cid: string): Promise<boolean> => {
  const answer = await fetch(`${kubo.url}/cat?arg=${cid}&offline=true`, { method: 'POST' })
  return answer.ok && (await answer.text()).length > 0
}

/** Uses the default settings from `init`, with two replicas of each file. */
it('removing a running and then a failed peer of four keeps two replicas of each file, and its options', async () => {
  const cluster = await TestCluster.create()
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const kubos = await Promise.all(Array.from({ length: 4 }, () => Kubo.start()))
  onTestFinished(async () => void (await Promise.all(kubos.map((kubo) => kubo[Symbol.asyncDispose]()))))
  for (const kubo of kubos) {
    const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
    await peer.configure({ 'cluster.replication_factor_min': 2, 'cluster.replication_factor_max': 2 })
  }
  await cluster.startFixed()
  const [first, second, ...leaving] = cluster.peers
  if (first === undefined || second === undefined) throw new RangeError('four peers')

  const files = new Map<string, string>()
  const adding = (async () => {
    for (let i = 0; i < FILES; i++) {
      const name = `file ${i}`
      files.set(await addText(i % 2 === 0 ? first : second, name, `${name} of ${cluster.folder}`, `&name=${i}`), `${i}`)
    }
  })()
  for (const peer of leaving) {
    const target = files.size + FILES / 4
    await within(60_000, cluster.peers, async () => expect(files.size).toBeGreaterThanOrEqual(target))
    if (peer === leaving.at(-1)) await peer.kill()
    await first.ctlOk('peers', 'rm', peer.id)
  }
  await adding

  const left = kubos.slice(0, 2)
  await within(60_000, cluster.peers, async () => {
    const copies = await Promise.all(
      [...files.keys()].map(
        async (cid) => (await Promise.all(left.map((kubo) => holds(kubo, cid)))).filter(Boolean).length,
      ),
    )
    expect(copies.filter((count) => count < 2)).toEqual([])
  })
  const listed = (await first.ctlOk('--enc=json', 'pin', 'ls')).trim().split(/(?<=^\})\n/m)
  expect(new Map(listed.map((text) => JSON.parse(text)).map(({ cid, name }) => [cid, name]))).toEqual(files)
})
