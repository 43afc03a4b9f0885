import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { inShell, joinTokenIn } from '../src/guide-shell.ts'
import { commandsIn, pageText } from '../src/pages.ts'
import { addText, pinnedEverywhere } from '../src/pins.ts'

type Mode = 'raft' | 'crdt'

/** Returns the page's commands, without those of the other consensus mode. */
async function commandsFor(mode: Mode): Promise<string[]> {
  const sections = (await pageText('dead-machine')).split(/^#+ /m)
  return sections.filter((text) => !text.startsWith('With ') || text.startsWith(`With ${mode}`)).flatMap(commandsIn)
}

it.concurrent.each<Mode>(['raft', 'crdt'])('dead-machine.md restores all three replicas with %s', async (mode) => {
  await using cluster = await TestCluster.create()
  // Frequent pings shorten the wait until the dead peer counts as down.
  const env = { CLUSTER_MONITORPINGINTERVAL: '2s' }
  const setup = { env, ...(mode === 'crdt' && { consensus: mode }) }
  const dead = await cluster.addPeer({ ...setup, name: 'garage' })
  const survivors = await cluster.addPeers(2, setup)
  const [survivor] = survivors
  const [replacement] = await cluster.newPeers(1, { env, secret: undefined })
  if (!survivor || !replacement) throw new Error('expected four peers')
  const peers = [dead, ...survivors]
  dead.start()
  await dead.ready()
  for (const peer of survivors) peer.start({ args: ['--bootstrap', dead.address] })
  await within(30_000, peers, async () => {
    const metrics = await survivor.ctlOk('health', 'metrics', 'freespace')
    for (const { id } of peers) expect(metrics).toContain(id)
  })

  const files = new Map<string, string>()
  for (const factor of [3, -1]) {
    const text = randomBytes(300_000).toString('hex')
    const cid = await addText(survivor, 'file', text, `&replication=${factor}`)
    await pinnedEverywhere(survivor, cid, peers)
    files.set(cid, text)
  }
  await dead.kill()
  await within(30_000, survivors, async () =>
    expect(await survivor.ctlOk('health', 'metrics', 'ping')).not.toContain(`${dead.id} | ping`),
  )

  let token = ''
  for (const command of await commandsFor(mode)) {
    const line = command
      .replace('TOKEN', token)
      .replace(/\bSECRET\b/, cluster.secret)
      .replace('ADDRESS', survivor.address)
    const [, subcommand, ...args] = line.split(' ')
    if (subcommand === 'daemon') {
      replacement.start({ args, env: replacement.initEnv })
      await replacement.ready()
    } else {
      const output = await inShell(line.includes('ipfs-cluster-ctl') ? survivor : replacement, line)
      token = joinTokenIn(output) ?? token
    }
  }

  expect(await survivor.ctlOk('peers', 'ls')).not.toContain(dead.id)
  // Without the survivors, the content can come only from the new machine's disk.
  await Promise.all(survivors.map((peer) => peer.kill()))
  for (const [cid, text] of files) expect((await replacement.ctlOk('cat', cid)) === text, cid).toBe(true)
})
