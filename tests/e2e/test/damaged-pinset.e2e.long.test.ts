import { closeSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { Auditor } from '../src/auditor.ts'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, pin, unpin } from '../src/pins.ts'

/**
 * Flips a bit in the middle of the newest matching file. The file is modified in place, since LevelDB may have
 * memory-mapped it.
 */
function flip(folder: string, kind: RegExp): void {
  const name = readdirSync(folder)
    .filter((name) => kind.test(name))
    .sort()
    .at(-1)
  const path = join(folder, name ?? `nothing like ${kind}`)
  const bytes = readFileSync(path)
  const middle = bytes.length >> 1
  const file = openSync(path, 'r+')
  writeSync(file, Uint8Array.of(bytes.readUInt8(middle) ^ 1), 0, 1, middle)
  closeSync(file)
}

const levelOf = (state: string): string => join(state, readFileSync(join(state, 'CURRENT'), 'utf8').trim())

/** Ways to corrupt the state directory; `level` is the LevelDB inside it. */
const DAMAGES: Readonly<Record<string, (state: string, level: string) => void>> = {
  // This case must run first, because it needs a table file. Once any case has made the peer rebuild the database,
  // LevelDB has all data in its log and no table files.
  'a wrong bit in a table': (_, level) => flip(level, /\.ldb$/),
  'a wrong bit in its log': (_, level) => flip(level, /\.log$/),
  'no manifest': (_, level) => {
    for (const name of readdirSync(level)) if (name.startsWith('MANIFEST')) rmSync(join(level, name))
  },
  'an invalid CURRENT pointer': (state) => writeFileSync(join(state, 'CURRENT'), 'x'),
}

it('rebuilds a corrupt pin state before unpinning anything', async () => {
  await using kubo = await FakeKubo.start({ everythingExists: true })
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  const auditor = new Auditor([{ peer, kubo }])
  peer.start()
  await peer.ready()
  const cids = Array.from({ length: 300 }, (_, n) => cidOf(`pin ${n}`))
  await Promise.all(cids.map((cid) => pin(peer, cid)))
  for (const cid of cids) auditor.acknowledged.add(cid)
  await auditor.converged(20_000)
  // The restart flushes LevelDB's log to a table.
  expect(await peer.stop()).toBe(0)
  peer.start()
  await peer.ready()

  for (const [name, damage] of Object.entries(DAMAGES)) {
    await auditor.pin(peer, [cidOf(name)])
    await auditor.converged(20_000)
    await peer.kill()
    const state = join(peer.setup.folder, 'raft/state')
    damage(state, levelOf(state))
    peer.log = ''
    peer.start()
    await peer.ready()
    await auditor.converged(20_000)
    expect(kubo.counts.get('pin/rm'), name).toBeUndefined()
    expect(peer.log, name).toMatch(/pin state .* will be rebuilt/)
  }
})

it('a peer that detects a corrupt pin state at run time restarts itself and does not snapshot that state', async () => {
  await using kubo = await FakeKubo.start({ everythingExists: true })
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await peer.configure({ 'consensus.raft.snapshot_threshold': 20, 'consensus.raft.snapshot_interval': '1s' })
  const auditor = new Auditor([{ peer, kubo }])
  peer.start()
  await peer.ready()
  const cids = Array.from({ length: 300 }, (_, n) => cidOf(`pin ${n}`))
  await Promise.all(cids.map((cid) => pin(peer, cid)))
  for (const cid of cids) auditor.acknowledged.add(cid)
  await auditor.converged(20_000)
  // The restart flushes LevelDB's log to a table.
  expect(await peer.stop()).toBe(0)
  peer.start()
  await peer.ready()
  // Let the peer finish comparing its pinset with IPFS, which it does at startup, before corrupting a file. That
  // comparison runs within a minute of the last integrity check, and during that minute the peer assumes that its
  // database files are intact.
  await peer.ctlOk('recover')
  flip(levelOf(join(peer.setup.folder, 'raft/state')), /\.ldb$/)

  for (let n = 0; n < 1_000 && !peer.log.includes('restarting the peer'); n++) {
    const cid = cidOf(`later ${n}`)
    await pin(peer, cid).then(
      () => auditor.acknowledged.add(cid),
      () => undefined,
    )
  }
  await within(20_000, [peer], async () => expect(peer.log).toMatch(/restarting the peer.*will be rebuilt.*is READY/s))
  await auditor.converged(20_000)
  expect(kubo.counts.get('pin/rm')).toBeUndefined()
  expect(await peer.stop()).toBe(0)
})

it("rebuilds a corrupt ledger without removing users' pins", async () => {
  await using kubo = await FakeKubo.start({ everythingExists: true })
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  const auditor = new Auditor([{ peer, kubo }])
  peer.start()
  await peer.ready()
  const [own, users, last] = [cidOf('own'), cidOf('a user’s, too'), cidOf('last')]
  await auditor.pin(peer, [own, users, last])
  await auditor.converged(20_000)
  // `ipfs pin add` creates an unnamed pin.
  kubo.repo.pinNames.set(users, '')
  await peer.kill()
  rmSync(join(peer.setup.folder, 'raft/pinned/CURRENT'))

  peer.start()
  await peer.ready()
  await auditor.converged(20_000)
  expect(peer.log).toMatch(/ledger .* will be rebuilt/)
  for (const cid of [users, own, last]) await unpin(peer, cid)
  await within(20_000, [peer], async () => expect([...kubo.repo.pins.keys()]).toEqual([users]))
})

/** Returns the first event that a client receives when it resumes the change feed from this index. */
async function firstChange(peer: Peer, since: number): Promise<unknown> {
  const signal = AbortSignal.timeout(20_000)
  const headers = { accept: 'application/x-ndjson' }
  const { body } = await fetch(`${peer.restUrl}/events?since=${since}`, { headers, signal })
  let text = ''
  for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text = `${text}${chunk}`.trimStart()
    if (text.includes('\n')) return JSON.parse(text.slice(0, text.indexOf('\n')))
  }
  throw new Error(`the events ended: ${text}`)
}

it('tells change feed clients to reload the pinset after an import or a cleanup', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer(NO_IPFS)
  peer.start()
  await peer.ready()
  for (let n = 0; n < 20; n++) await pin(peer, cidOf(`pin ${n}`))
  const answer = await fetch(`${peer.restUrl}/allocations/${cidOf('pin 0')}`)
  const index = Number(answer.headers.get('x-cluster-applied-index'))
  expect(index).toBeGreaterThanOrEqual(20)
  for (const [command, input] of [
    ['import', `{"cid":"${cidOf('imported')}"}`],
    ['cleanup', ''],
  ] as const) {
    expect(await peer.stop()).toBe(0)
    expect((await peer.service(['state', command, '--force'], {}, input)).code).toBe(0)
    peer.start()
    await peer.ready()
    expect(await firstChange(peer, index), command).toMatchObject({ type: 'replaced' })
  }
})
