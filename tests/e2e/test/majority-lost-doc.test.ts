import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { expectGoodStart } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

const PAGE = new URL('../../../docs/operations/majority-lost.md', import.meta.url)

it('each command of the page on a lost majority does what the page says', async () => {
  await using cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3, { ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } })
  await cluster.startFixed()
  const [left, found, lost] = peers
  if (!left || !found || !lost) throw new Error('three peers')
  const cids = Array.from({ length: 5 }, (_, n) => cidOf(`kept ${n}`))
  for (const cid of cids) await pin(left, cid)
  await Promise.all([found.kill(), lost.kill()])
  const ok = async (peer: Peer, ...words: string[]) => {
    const { code, stdout, stderr } = await peer.service(words)
    expect(code, `${words.join(' ')}: ${stdout}${stderr}`).toBe(0)
    return stdout
  }
  const joining = [await cluster.addPeer({ ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } }), found]
  const joined: Peer[] = []
  const run: [RegExp, () => Promise<unknown>][] = [
    [
      /^ipfs-cluster-service doctor$/,
      async () => {
        const { stdout } = await left.service(['doctor'])
        expect(stdout).toMatch(/WARN {2}majority: 1 of 3 peers .*; no leader for \d/)
        // The peer knows how long it has had no leader. After a few seconds it must not advise giving up the others.
        expect(stdout).not.toContain('state recover')
        await left.stop()
        expect((await left.service(['doctor'])).stdout).toContain(`state recover --peers ${left.id}\``)
      },
    ],
    [
      / state export --file pins\.json$/,
      () => ok(left, 'state', 'export', '--file', join(cluster.folder, 'pins.json')),
    ],
    [/ state recover --peers \w+$/, () => ok(left, 'state', 'recover', '--force', '--peers', left.id)],
    [
      / daemon$/,
      async () => {
        left.start()
        await left.ready()
        await expectPins(left, cids)
      },
    ],
    [/ status$/, async () => expect(await ok(left, 'status')).toMatch(/^READY/)],
    [/ init$/, async () => undefined],
    [
      / daemon --bootstrap \/ip4\/\S+$/,
      async () => {
        const peer = joining.shift()
        if (!peer) throw new Error('the page lets more peers join')
        peer.start({ args: ['--bootstrap', left.address] })
        await peer.ready()
        joined.push(peer)
        await expectPins(peer, cids)
      },
    ],
    [/^ipfs-cluster-ctl recover$/, () => left.ctlOk('recover')],
    [/^ipfs-cluster-ctl status --filter error$/, () => left.ctlOk('status', '--filter', 'error')],
    [/ state cleanup$/, () => ok(found, 'state', 'cleanup', '--force')],
  ]
  const text = await readFile(PAGE, 'utf8')
  const commands = [...text.matchAll(/^\$ (.*)$/gm)].map(([, command = '']) => command)
  expect(commands).toHaveLength(11)
  for (const command of commands) {
    const [, step] = run.find(([pattern]) => pattern.test(command)) ?? []
    if (step === undefined) throw new Error(`the page has a command that this test does not know: ${command}`)
    await step()
  }
  await expectGoodStart([left, ...joined])
})
