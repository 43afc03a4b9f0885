import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { pinnedEverywhere } from '../src/pins.ts'

it('verify detects corrupt blocks and refetches them from the other peer', async () => {
  const cluster = await TestCluster.create()
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const kubos = await Promise.all([Kubo.start(), Kubo.start()])
  onTestFinished(async () => void (await Promise.all(kubos.map((kubo) => kubo[Symbol.asyncDispose]()))))
  const first = await cluster.addPeer({ ipfs: { kubo: kubos[0].api } })
  first.start()
  await first.ready()
  const second = await cluster.addPeer({ ipfs: { kubo: kubos[1].api } })
  second.start({ args: ['--bootstrap', first.address] })
  await second.ready()

  const file = join(cluster.folder, 'content')
  await writeFile(file, Buffer.alloc(1_000_000, 'content'.repeat(1_001)))
  const root = await first.ctlOk('add', '--quieter', file)
  const cid = root.trim()
  await pinnedEverywhere(first, cid, [first, second])
  expect(await first.ctlOk('verify', cid)).toMatch(/1 pin, 5 blocks read back \(1\.0 MB\): OK/)

  const leaves = (await kubos[1].ipfs('refs', cid)).split('\n')
  await kubos[1].damage(leaves[0] ?? '')
  // Overwrite the second block with zeros, so that Kubo cannot even decode it.
  await kubos[1].damage(leaves[1] ?? '', (bytes) => Buffer.alloc(bytes.length))
  const { code, stdout } = await first.ctl('verify', cid)
  expect(code).toBe(1)
  expect(stdout).toContain('1 fault, being repaired')
  // Blocks are read concurrently, so either corrupt block may be reported first.
  expect(stdout).toMatch(new RegExp(`${cid}: block (${leaves[0]}|${leaves[1]}) does not match its hash`))
  await within(60_000, [first, second], async () => expect(await first.ctlOk('verify', cid)).not.toContain('fault'))
  expect(await kubos[1].ipfs('repo', 'verify')).toContain('all blocks validated')

  // Corrupt the same block on both peers, so that no intact copy remains.
  for (const kubo of kubos) await kubo.damage(leaves[3] ?? '')
  await first.ctl('verify', cid)
  await within(20_000, [first, second], async () => {
    const status = await first.ctlOk('status', cid)
    expect(status.match(/PIN_ERROR: this peer's IPFS node has lost 1 block/g)).toHaveLength(2)
    expect(status).toContain('no peer has an intact copy. Bring back a peer that has one')
  })
})
