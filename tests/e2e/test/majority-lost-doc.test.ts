import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { expectGoodStart } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

const PAGE = new URL('../../../docs/operations/majority-lost.md', import.meta.url)

it('the commands in majority-lost.md recover a cluster that has lost its quorum', async () => {
  await using cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3, { ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } })
  await cluster.startFixed()
  const [survivor, returning, lost] = peers
  if (!survivor || !returning || !lost) throw new Error('expected three peers')
  const cids = Array.from({ length: 5 }, (_, n) => cidOf(`kept ${n}`))
  for (const cid of cids) await pin(survivor, cid)
  await Promise.all([returning.kill(), lost.kill()])
  const ok = async (peer: Peer, ...args: string[]) => {
    const { code, stdout, stderr } = await peer.service(args)
    expect(code, `${args.join(' ')}: ${stdout}${stderr}`).toBe(0)
    return stdout
  }
  const joining = [await cluster.addPeer({ ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } }), returning]
  const joined: Peer[] = []
  const run: [RegExp, () => Promise<unknown>][] = [
    [
      /^ipfs-cluster-service doctor$/,
      async () => {
        const running = await survivor.service(['doctor'])
        await survivor.stop()
        for (const { stdout } of [running, await survivor.service(['doctor'])]) {
          expect(stdout).toMatch(/^FAIL {2}majority: 1 of 3 .*majority-lost\.md/m)
          expect(stdout).toContain(`PASS  identity: ${survivor.id}`)
          expect(stdout).not.toContain('state recover')
        }
      },
    ],
    [
      / state export --file pins\.json$/,
      () => ok(survivor, 'state', 'export', '--file', join(cluster.folder, 'pins.json')),
    ],
    [/ state recover --peers [\w,]+$/, () => ok(survivor, 'state', 'recover', '--force', '--peers', survivor.id)],
    [
      / daemon$/,
      async () => {
        survivor.start()
        await survivor.ready()
        await expectPins(survivor, cids)
      },
    ],
    [/ status$/, async () => expect(await ok(survivor, 'status')).toMatch(/^READY/)],
    [/ init$/, async () => undefined],
    [
      / daemon --bootstrap \/ip4\/\S+$/,
      async () => {
        const peer = joining.shift()
        if (!peer) throw new Error('the page joins more peers than this test provides')
        peer.start({ args: ['--bootstrap', survivor.address] })
        await peer.ready()
        joined.push(peer)
        await expectPins(peer, cids)
      },
    ],
    [/^ipfs-cluster-ctl recover$/, () => survivor.ctlOk('recover')],
    [/^ipfs-cluster-ctl status --filter error$/, () => survivor.ctlOk('status', '--filter', 'error')],
    [/ state cleanup$/, () => ok(returning, 'state', 'cleanup', '--force')],
  ]
  const text = await readFile(PAGE, 'utf8')
  const commands = [...text.matchAll(/^\$ (.*)$/gm)].map(([, command = '']) => command)
  expect(commands).toHaveLength(11)
  for (const command of commands) {
    const [, step] = run.find(([pattern]) => pattern.test(command)) ?? []
    if (step === undefined) throw new Error(`no test step for this command: ${command}`)
    await step()
  }
  await expectGoodStart([survivor, ...joined])
})
