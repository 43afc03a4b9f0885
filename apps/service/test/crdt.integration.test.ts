import {
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { loadConfig } from '../src/config/load.ts'
import { loadPeer } from '../src/daemon/load-peer.ts'
import { runDaemon } from '../src/daemon/run-daemon.ts'
import { checkState } from '../src/doctor/files.ts'
import { findingLine } from '../src/doctor/finding.ts'
import { runDoctor } from '../src/doctor/run-doctor.ts'
import { type InitOptions, initialise } from '../src/init/initialise.ts'
import type { RunPeerOptions } from '../src/peer/run-peer.ts'
import { peerSettings } from '../src/peer/settings.ts'
import { withCrdtStore } from '../src/state/run-crdt.ts'
import { runImport } from '../src/state/run-import.ts'
import { storedStateOf } from '../src/state/stored-state.ts'
import { withStoredPinset } from '../src/state/with-peer.ts'
import { upgradeFindings } from '../src/upgrade/run-check.ts'
import { goldenRun } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const OTHER = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const ADDRESS = `/ip4/127.0.0.1/tcp/1/p2p/${OTHER}`
const say = () => undefined
const io = () => ({ say, input: new PassThrough().end(), output: { write: () => true } })

/** A configuration directory, and the commands that an operator runs on it. */
function peer(env: Record<string, string> = {}) {
  const folder = temporaryFolder()
  const logger = new MemoryLogger()
  const session = { folder, force: true, logger, env }
  const seed = { seed: undefined, index: undefined, expect: undefined }
  const flags = { source: undefined, peers: undefined, datastore: 'pebble', customSecret: false, randomPorts: false }
  const stored = async () => storedStateOf(await loadPeer(session, say), logger)
  return {
    folder,
    session,
    stored,
    logged: () => logger.lines.map(({ text }) => text).join('\n'),
    file: () => JSON.parse(readFileSync(join(folder, 'service.json'), 'utf8')),
    init: (changes: Partial<InitOptions> = {}) =>
      initialise({ session, seed, consensus: 'crdt', ipfs: 'embedded', ...flags, ...io(), ...changes }),
    exported: async (withoutLog = false) => (await Array.fromAsync((await stored()).lines({ withoutLog }))).join(''),
    async import(text: string) {
      const file = join(temporaryFolder(), 'pins')
      writeFileSync(file, text)
      const overrides = { replicationFactorMin: 0, replicationFactorMax: 0, allocations: '', allowEmpty: false }
      await runImport({ session, file, ...overrides, ...io() })
    },
    fill(name: string) {
      mkdirSync(join(folder, name))
      writeFileSync(join(folder, name, 'data'), 'pins')
    },
    /** Runs `daemon` up to the point at which the peer would start, and returns what the peer would get. */
    async daemon(bootstrap?: string, noTrust = false) {
      const given: RunPeerOptions[] = []
      const off = { leave: false, stats: false, tracing: false }
      await runDaemon(
        { session, bootstrap, noTrust, ...off, stop: new AbortController().signal, say },
        async (options) => {
          given.push(options)
          return { ready: Promise.resolve(), stopped: Promise.resolve(), stop: async () => undefined }
        },
      )
      return given[0]
    },
  }
}

describe('init --consensus crdt', () => {
  it("writes Go's consensus and datastore sections, which load without a warning", async () => {
    const { init, file, session } = peer()
    await init()
    const [, text = ''] =
      Object.entries(goldenRun('svc-init-crdt').files_after ?? {}).find(([name]) => name.endsWith('service.json')) ?? []
    const sections = ({ consensus, datastore }: Record<string, unknown>) => JSON.stringify({ consensus, datastore })
    expect(sections(file())).toBe(sections(JSON.parse(text)))
    expect((await loadConfig(session)).warnings).toEqual([])
  })

  it('trusts only --peers, applies the variables, and writes the chosen datastore', async () => {
    const { init, file } = peer({ CLUSTER_CRDT_CLUSTERNAME: 'ours', CLUSTER_CRDT_BATCHING_MAXBATCHSIZE: '9' })
    await init({ peers: ADDRESS, datastore: 'badger3' })
    expect(file().consensus).toMatchObject({
      crdt: { cluster_name: 'ours', trusted_peers: [OTHER], batching: { max_batch_size: 9 } },
    })
    expect(Object.keys(file().datastore)).toEqual(['badger3'])
  })

  it('refuses a join token before it writes anything', async () => {
    const { init, folder } = peer()
    await expect(init({ join: 'token' })).rejects.toThrow('a crdt cluster has no membership')
    expect(readdirSync(folder)).toEqual([])
  })

  it('is suggested if a raft peer is given crdt variables', async () => {
    const { init, file, logged } = peer({ CLUSTER_CRDT_TRUSTEDPEERS: '*' })
    await init({ consensus: 'raft' })
    expect(Object.keys(file().consensus)).toEqual(['raft'])
    expect(file().datastore).toBeUndefined()
    expect(logged()).toMatch(/CLUSTER_CRDT_TRUSTEDPEERS has no effect.*init --consensus crdt/)
  })
})

it('a crdt peer never leaves on shutdown, and says so', async () => {
  const { init, daemon, logged, session } = peer({ CLUSTER_LEAVEONSHUTDOWN: 'true' })
  await init()
  expect(await daemon(ADDRESS, true)).toMatchObject({ bootstrap: [ADDRESS], trustsBootstrap: false })
  expect(logged()).toContain('have no effect with crdt')
  expect(peerSettings((await loadConfig(session)).config, true).cluster.leaveOnShutdown).toBe(false)
})

it('a follower takes over unnamed IPFS pins only in the folder of a Go peer', async () => {
  const { init, session, folder } = peer({ CLUSTER_FOLLOWERMODE: 'true' })
  await init()
  const { config } = await loadConfig(session)
  expect(peerSettings(config, false).tracker.keepsUnnamedPins).toBe(true)
  expect(peerSettings(config, false, { folder, kind: 'go' }).tracker.keepsUnnamedPins).toBeUndefined()
})

describe.each([
  ['crdt', 'pebble', 'go'],
  ['crdt', 'leveldb', 'go'],
  ['crdt', 'raft', 'raft'],
  ['raft', 'crdt', 'crdt'],
])('a %s peer whose only pinset is in %s/', (consensus, name, kind) => {
  async function switched() {
    const made = peer()
    await made.init({ consensus })
    made.fill(name)
    const refusal = { cause: { code: 'FORMER_DATA', data: { kind, folder: join(made.folder, name) } } }
    return { ...made, refusal }
  }

  it('neither starts alone nor exports an empty pinset, until it has imported one', async () => {
    const made = await switched()
    const { daemon, session, refusal } = made
    await expect(daemon()).rejects.toMatchObject(refusal)
    await expect(withStoredPinset(session, say, async () => undefined)).rejects.toMatchObject(refusal)
    expect(await Array.fromAsync(upgradeFindings(session))).toContainEqual(
      expect.objectContaining({ level: 'FAIL', subject: 'data' }),
    )
    await made.import(`{"cid":"${CID}"}`)
    await daemon()
    expect(readdirSync(join(made.folder, name))).toEqual(['data'])
  })

  it('starts with a warning if it knows another peer', async () => {
    const { daemon, folder, logged } = await switched()
    writeFileSync(join(folder, 'peerstore'), ADDRESS)
    expect(await daemon()).toMatchObject({ formerData: { kind } })
    expect(logged()).toContain('this peer fetches the pinset from the others')
  })
})

describe('a peer that replaces a Go peer', () => {
  const refusal = { cause: { code: 'FORMER_DATA' } }
  async function replacing(env: Record<string, string> = {}) {
    const made = peer(env)
    await made.init()
    made.fill('pebble')
    return { ...made, runGo: () => writeFileSync(join(made.folder, 'pebble', '000007.log'), 'more pins') }
  }

  it('is refused while it knows only peers that it does not trust, until it has been synced', async () => {
    const { daemon, folder } = await replacing({ CLUSTER_CRDT_TRUSTEDPEERS: '[]' })
    writeFileSync(join(folder, 'peerstore'), ADDRESS)
    await expect(daemon()).rejects.toMatchObject(refusal)
    await expect(daemon(ADDRESS, true)).rejects.toMatchObject(refusal)
    expect(await daemon(ADDRESS)).toMatchObject({ isStranded: true })
    await expect(daemon()).rejects.toMatchObject(refusal)
    writeFileSync(join(folder, 'crdt', 'synced'), '')
    expect(await daemon()).toMatchObject({ isStranded: false })
  })

  it('does not start alone after Go has run again, until it has imported again', async () => {
    const made = await replacing()
    await made.import(`{"cid":"${CID}"}`)
    await made.daemon()
    await made.daemon()
    made.runGo()
    await expect(made.daemon()).rejects.toMatchObject({ cause: { code: 'FORMER_DATA', data: { isNewer: true } } })
    expect(await made.exported()).toContain(CID)
    await made.import(`{"cid":"${CID}"}`)
    expect(await made.daemon()).toMatchObject({ isStranded: false })
  })

  it('syncs as for the first time after Go has run again', async () => {
    const made = await replacing({ CLUSTER_CRDT_TRUSTEDPEERS: OTHER })
    writeFileSync(join(made.folder, 'peerstore'), ADDRESS)
    await made.import(`{"cid":"${CID}"}`)
    await made.daemon()
    made.runGo()
    for (const _ of ['start', 'restart']) expect(await made.daemon()).toMatchObject({ isStranded: true })
    expect(existsSync(join(made.folder, 'crdt', 'synced'))).toBe(false)
  })
})

it("Go's datastore is also found in the folder that its section names", async () => {
  const { init, file, fill, folder, daemon } = peer()
  await init()
  writeFileSync(join(folder, 'service.json'), JSON.stringify({ ...file(), datastore: { pebble: { folder: 'big' } } }))
  fill('big')
  await expect(daemon()).rejects.toMatchObject({ cause: { code: 'FORMER_DATA' } })
})

describe('the state of a stopped crdt peer', () => {
  it('is imported, exported, verified and cleaned up', async () => {
    const made = peer()
    await made.init()
    expect(await made.exported()).toBe('')
    expect(existsSync(join(made.folder, 'crdt'))).toBe(false)
    await made.import(`{"cid":"${CID}","name":"kept"}`)
    await expect(made.import('{"cid":"nonsense"}')).rejects.toMatchObject({ cause: { code: 'BAD_REQUEST' } })
    expect(JSON.parse(await made.exported())).toMatchObject({ cid: CID, name: 'kept' })
    const findings = (await made.stored()).verify(async ({ count }) => ({
      level: 'PASS',
      subject: 'IPFS',
      text: `${count}`,
    }))
    expect((await Array.fromAsync(findings)).map(({ level, text }) => `${level} ${text}`)).toEqual([
      'PASS 1 heads, height 1, no missing nodes',
      'PASS 1 pins are readable',
      'PASS 1',
    ])
    await (await made.stored()).clean()
    expect(await made.exported()).toBe('')
    expect(existsSync(join(made.folder, 'crdt.old.0'))).toBe(true)
  })

  it.each([
    ['has never been synced', 'synced', 'never been synced'],
    ['has a corrupt DAG', 'dag/CURRENT', 'is corrupt'],
  ])('is exported only with --damaged if the peer %s', async (_, file, why) => {
    const made = peer()
    await made.init()
    await made.import(`{"cid":"${CID}"}`)
    rmSync(join(made.folder, 'crdt', file))
    await expect(made.exported()).rejects.toThrow(why)
    expect(JSON.parse(await made.exported(true))).toMatchObject({ cid: CID })
  })

  it('keeps a corrupt pinset beside a corrupt DAG, and says where the CIDs are', async () => {
    const made = peer()
    await made.init()
    await made.import(`{"cid":"${CID}"}`)
    const state = join(made.folder, 'crdt', 'state')
    for (const file of ['dag/CURRENT', 'state/CURRENT']) rmSync(join(made.folder, 'crdt', file))
    const before = readdirSync(state, { recursive: true })
    await expect(made.exported(true)).rejects.toMatchObject({ fix: expect.stringContaining('orphans.txt') })
    expect([readdirSync(state, { recursive: true }), existsSync(`${state}.export`)]).toEqual([before, false])
  })

  it('keeps the dirty mark between commands', async () => {
    const made = peer()
    await made.init()
    await made.import(`{"cid":"${CID}"}`)
    for (const [mark, isDirty] of [
      ['markDirty', true],
      ['markClean', false],
    ] as const) {
      await withCrdtStore(made.session, say, async (store) => store[mark]())
      await withCrdtStore(made.session, say, async (store) => expect(store.info()).toMatchObject({ isDirty }))
    }
  })

  it('is refused if a newer version wrote it', async () => {
    const made = peer()
    await made.init()
    await made.import(`{"cid":"${CID}"}`)
    writeFileSync(join(made.folder, 'crdt.format'), '{"format":2,"version":"9.0.0"}')
    await expect(made.exported()).rejects.toMatchObject({ code: 'NEWER_DATA' })
    await expect(made.daemon()).rejects.toMatchObject({ cause: { code: 'NEWER_DATA' } })
  })

  it('is not what a raft peer has', async () => {
    const { init, session } = peer()
    await init({ consensus: 'raft' })
    await expect(withCrdtStore(session, say, async () => undefined)).rejects.toThrow(
      goldenRun('svc-state-crdt-info-raft').stderr.replace('error : ', '').trim(),
    )
  })
})

it('doctor gives a crdt peer no advice about raft, and warns if it trusts nobody', async () => {
  const port = '/ip4/127.0.0.1/tcp/0'
  const listeners = ['', '_RESTAPI_HTTP', '_PINSVCAPI_HTTP', '_IPFSPROXY_', '_EMBEDDED_'].map((name) => [
    `CLUSTER${name || '_'}LISTENMULTIADDRESS`,
    port,
  ])
  const { init, session, folder } = peer({ ...Object.fromEntries(listeners), CLUSTER_CRDT_TRUSTEDPEERS: '[]' })
  await init()
  writeFileSync(join(folder, 'peerstore'), ADDRESS)
  const lines: string[] = []
  await runDoctor(session, (line) => lines.push(line))
  expect(lines.join('\n')).toContain('WARN  crdt: consensus.crdt.trusted_peers is empty')
  expect(lines.join('\n')).not.toMatch(/raft|quorum|majority|init_peerset|has no effect/)
})

it.each<[string, (dag: string) => void]>([
  ['corrupt', (dag) => writeFileSync(join(dag, 'CURRENT'), 'garbage')],
  ['lost', (dag) => rmSync(dag, { recursive: true })],
  ['truncated', (dag) => truncateSync(join(dag, `${globSync('*.log', { cwd: dag })[0]}`), 10)],
])('doctor and upgrade-check fail a %s DAG, with which the peer would not start', async (_, damage) => {
  const { init, session, folder, import: importPins } = peer()
  await init()
  await importPins(`{"cid":"${CID}"}`)
  mkdirSync(join(folder, 'crdt/pinned'), { recursive: true })
  const verdicts = async () => {
    const state = await checkState(folder, await loadConfig(session), undefined)
    const upgrade = await Array.fromAsync(upgradeFindings(session))
    return [...state.findings, ...upgrade.filter(({ subject }) => subject === 'data').slice(0, 1)].map(findingLine)
  }
  const files = () => globSync('crdt/**', { cwd: folder }).toSorted()
  const before = files()
  expect(await verdicts()).toEqual([expect.stringMatching(/^PASS/), expect.stringMatching(/^PASS/)])
  expect(files()).toEqual(before)
  damage(join(folder, 'crdt/dag'))
  const failure = expect.stringMatching(/^FAIL.*crdt\/dag.*gets the pins from the other peers/s)
  expect(await verdicts()).toEqual([failure, failure])
})
