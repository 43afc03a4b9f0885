import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogOp, levelStores, PinState } from '@cluster/core'
import { pinOf } from '@cluster/interface'
import { type Entry, EntryType, FileStorage } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import { FakeKubo, MemoryLogger } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { raftOf } from '../src/config/consensus.ts'
import { loadPeer } from '../src/daemon/load-peer.ts'
import { ipfsFinding } from '../src/state/ipfs-finding.ts'
import { storedStateOf } from '../src/state/stored-state.ts'
import { changed, goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'

const entry = (index: number, cid: string, type: 'pin' | 'unpin' = 'pin'): Entry => {
  const all = { replicationFactorMin: -1, replicationFactorMax: -1 }
  return { index, term: 1, type: EntryType.command, data: encodeLogOp({ type, pin: pinOf(cid, all) }) }
}

it('leaves it to the daemon to replace a lost repository', async () => {
  const folder = temporaryFolder()
  const embedded = { listen_multiaddress: '/ip4/127.0.0.1/tcp/0' }
  writeFileSync(join(folder, 'service.json'), JSON.stringify(changed({ ipfs_connector: { embedded } })))
  writeFileSync(join(folder, 'identity.json'), goldenText('identity.json'))
  const logger = new MemoryLogger()
  const env = { CLUSTER_EMBEDDED_REPLACES: 'unknown' }
  const peer = await loadPeer({ folder, force: true, logger, env }, () => undefined)
  const { ledgerPath, statePath } = raftOf(peer.config).folder
  mkdirSync(ledgerPath, { recursive: true })
  const state = await PinState.open({ stores: levelStores(statePath), clock: systemClock, logger })
  const { level } = await ipfsFinding(peer, state, folder, logger).finally(() => state.close())
  expect([level, existsSync(join(folder, 'ipfs'))]).toEqual(['WARN', false])
})

it('compares the log, pinset and IPFS of a stopped peer, and reports each difference', async () => {
  const kubo = await FakeKubo.start()
  onTestFinished(() => kubo.stopListening())
  const folder = temporaryFolder()
  const config = changed({ 'ipfs_connector.ipfshttp.node_multiaddress': kubo.api })
  writeFileSync(join(folder, 'service.json'), JSON.stringify(config))
  writeFileSync(join(folder, 'identity.json'), goldenText('identity.json'))
  const logger = new MemoryLogger()
  const peer = await loadPeer({ folder, force: true, logger, env: {} }, () => undefined)
  const { path, statePath } = raftOf(peer.config).folder
  const verify = async () => {
    const findings = await Array.fromAsync(
      storedStateOf(peer, logger).verify((pinset) => ipfsFinding(peer, pinset, folder, logger)),
    )
    return findings.map(({ level, subject, text }) => `${level} ${subject}: ${text}`)
  }
  expect(await verify()).toEqual([`PASS log: ${path} has no data`])

  const storage = new FileStorage({ folder: path, nodeId: peer.identity.id, logger })
  await storage.open()
  const entries = [entry(1, A), entry(2, B), entry(3, B, 'unpin')]
  await storage.write({ truncateFrom: undefined, entries, hardState: { term: 1, vote: undefined } })
  await storage.close()
  const apply = async (...some: Entry[]) => {
    const state = await PinState.open({ stores: levelStores(statePath), clock: systemClock, logger })
    await state.apply(some)
    await state.close()
  }
  await apply(...entries)
  expect(await verify()).toEqual([
    'PASS log: 3 entries and no snapshot verified, no corruption',
    'PASS pinset: 1 pins match the log',
    `WARN IPFS: lacks 1 of the 1 pins allocated to this peer: ${A}`,
  ])
  // Write a pin directly to the stored pinset, without a matching entry in the raft log.
  await apply(entry(4, B))
  expect((await verify())[1]).toBe(`FAIL pinset: 1 pins do not match the log: ${B}`)
  expect(existsSync(`${path}.verify`)).toBe(false)
})
