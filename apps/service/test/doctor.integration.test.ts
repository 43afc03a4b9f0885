import { once } from 'node:events'
import { chmodSync, mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { RaftFolder } from '@cluster/core'
import { createHost, defaultPubSubConfig, secretFingerprint, startHost } from '@cluster/host'
import { AddressBook } from '@cluster/peerstore'
import { lockFolder } from '@cluster/runtime/lock'
import { FakeKubo, fakeReadyStatus, MemoryLogger } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { loadConfig } from '../src/config/load.ts'
import type { Json } from '../src/config/walk.ts'
import { findingLine } from '../src/doctor/finding.ts'
import { addressFindings } from '../src/doctor/network.ts'
import { checkQuorum } from '../src/doctor/quorum.ts'
import { runDoctor } from '../src/doctor/run-doctor.ts'
import { voterFindings } from '../src/doctor/voters.ts'
import { generateIdentity } from '../src/identity.ts'
import { changed, goldenFile, goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'
import { TestPeer } from './running.ts'

const SELF = '12D3KooWNJUBeZDs1D3bymopUWr5P837kPRLUSpJkoJ2qJ8exYNe'
const logger = new MemoryLogger()
/** Uses ephemeral ports and the embedded IPFS node, which needs no daemon. */
const quiet = {
  api: {},
  'cluster.listen_multiaddress': '/ip4/127.0.0.1/tcp/0',
  'cluster.dial_peer_timeout': '500ms',
  ipfs_connector: { embedded: { listen_multiaddress: '/ip4/127.0.0.1/tcp/0', storage_max: '1MB' } },
}

function folderWith(changes: Readonly<Record<string, Json | undefined>> = {}): string {
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'service.json'), JSON.stringify(changed({ ...quiet, ...changes })), { mode: 0o600 })
  writeFileSync(join(folder, 'identity.json'), goldenText('identity.json'), { mode: 0o600 })
  return folder
}

async function doctor(folder: string, env: Record<string, string> = {}) {
  const lines: string[] = []
  const code = await runDoctor({ folder, force: false, logger, env }, (line) => lines.push(line))
  const about = (subject: string) => lines.filter((line) => line.slice(6).startsWith(`${subject}: `))
  return { code, lines, about }
}

/** Starts a libp2p host that can be dialed like another cluster peer. */
async function otherPeer(secret: Uint8Array): Promise<string> {
  const { privateKey, id } = await generateIdentity()
  const config = {
    listen: ['/ip4/127.0.0.1/tcp/0'],
    announce: [],
    noAnnounce: [],
    secret,
    mdns: false,
    dialTimeoutMs: 3_000,
    connectionsMax: 10,
    pubsub: defaultPubSubConfig,
  }
  const book = new AddressBook({ file: undefined, self: id, logger })
  const host = await createHost({ privateKey, book, logger, agentVersion: 'test' }, config)
  await startHost(host, config)
  onTestFinished(() => host.stop())
  return host.getMultiaddrs()[0]?.toString() ?? ''
}

const goldenSecret = (): Uint8Array =>
  Uint8Array.from(Buffer.from(String((goldenFile().cluster as { secret: string }).secret), 'hex'))

/** The address of a peer in the cluster that this peer wants to join. */
const ADDRESS = '/ip4/10.0.0.1/tcp/9096/p2p/12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'

describe('doctor', () => {
  it('passes a healthy directory', async () => {
    const { code, lines } = await doctor(folderWith())
    expect(lines.filter((line) => line.startsWith('FAIL'))).toEqual([])
    expect(code).toBe(0)
    for (const subject of [
      'folder',
      'lock',
      'service.json',
      'identity',
      'clock',
      'secret',
      'state',
      'init_peerset',
      'peerstore',
      'port',
      'IPFS',
    ]) {
      expect(lines.some((line) => line.startsWith(`PASS  ${subject}: `))).toBe(true)
    }
    expect(lines.at(-1)).toMatch(/^\d+ passed, \d+ warnings, 0 failed$/)
  })

  it('reports that init has not been run', async () => {
    const folder = join(temporaryFolder(), 'none')
    const { code, lines } = await doctor(folder)
    expect(code).toBe(1)
    expect(lines[0]).toContain('Fix: run `ipfs-cluster-service init`')
  })

  it('reports every configuration problem and continues with the checks it can run', async () => {
    const { code, about } = await doctor(folderWith({ 'cluster.secret': 'xyz', 'cluster.peernam': 'me' }))
    expect(code).toBe(1)
    expect(about('service.json')[0]).toMatch(/^FAIL .*cluster\.secret.*cluster\.peernam: unknown key/)
    expect(about('identity')[0]).toMatch(/^PASS/)
  })

  it('finds a missing certificate', async () => {
    const tls = { api: { restapi: { ssl_cert_file: 'cert.pem', ssl_key_file: 'key.pem' } } }
    const { code, about } = await doctor(folderWith(tls))
    expect(code).toBe(1)
    expect(about('certificate')[0]).toMatch(/^FAIL .*api\.restapi\.ssl_cert_file: ENOENT/)
  })

  it('finds a key that does not match, and files that others can read', async () => {
    const folder = folderWith()
    const other = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
    writeFileSync(
      join(folder, 'identity.json'),
      JSON.stringify({ ...JSON.parse(goldenText('identity.json')), id: other }),
    )
    chmodSync(join(folder, 'service.json'), 0o644)
    const { about } = await doctor(folder)
    expect(about('identity')[0]).toMatch(/^FAIL .*does not match the private_key/)
    expect(about('permissions')[0]).toContain(`chmod 600 ${join(folder, 'service.json')}`)
  })

  it('finds a port that is in use', async () => {
    const server = createServer()
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    const { port } = server.address() as AddressInfo // a listening TCP server has an AddressInfo
    const { code, about } = await doctor(folderWith({ 'cluster.listen_multiaddress': `/ip4/127.0.0.1/tcp/${port}` }))
    expect(code).toBe(1)
    expect(about('port')).toContainEqual(
      expect.stringContaining(
        `FAIL  port: /ip4/127.0.0.1/tcp/${port} is in use by another program (cluster.listen_multiaddress)`,
      ),
    )
  })

  it('runs alongside a running peer and reports its process id', async () => {
    const folder = folderWith()
    const lock = await lockFolder(folder)
    onTestFinished(() => lock.release())
    const { about } = await doctor(folder)
    expect(about('lock')[0]).toContain(`held by process ${process.pid}`)
    expect(about('ports')[0]).toContain('held by the running peer')
    await expect(lockFolder(folder)).rejects.toMatchObject({ code: 'LOCKED' })
  })

  it('judges the public status of a running peer that gives no overview', async () => {
    const peerStatus = { ready: true, role: 'leader', leader: SELF, applied_index: 9, commit_index: 9 }
    const server = createHttpServer(({ url }, answer) =>
      answer.writeHead(url === '/overview' ? 404 : 200).end(JSON.stringify(peerStatus)),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    const { port } = server.address() as AddressInfo // a listening TCP server has an AddressInfo
    const restapi = { http_listen_multiaddress: `/ip4/127.0.0.1/tcp/${port}` }
    const folder = folderWith({ api: { restapi } })
    expect((await doctor(folder)).about('history')).toEqual([])
    const lock = await lockFolder(folder)
    onTestFinished(() => lock.release())
    expect((await doctor(folder)).about('health')[0]).toMatch(/^WARN .*cannot query/)

    const quorum = { voters: [SELF, 'OTHER'], down: ['OTHER'], failure_tolerance: 0 }
    Object.assign(peerStatus, { quorum, differs_from: [{ peer: 'OTHER', index: 7 }] })
    const { code, about } = await doctor(folder)
    expect(about('health')[1]).toMatch(/^WARN .*OTHER is unreachable/)
    expect(code).toBe(1)
    expect(about('history')).toEqual([
      expect.stringMatching(
        `^FAIL  history: split brain: this peer and OTHER have different pinsets after log entry 7.*split-brain.md`,
      ),
    ])
    server.closeAllConnections()
    await new Promise((resolve) => server.close(resolve))
    expect((await doctor(folder)).about('history')[0]).toMatch(/^WARN .*cannot query the running peer/)
  })

  it('does not take the answers of another peer for those of the running one', async () => {
    const other = await TestPeer.create()
    await (await other.start()).ready
    const restapi = { http_listen_multiaddress: `/ip4/127.0.0.1/tcp/${new URL(other.restUrl).port}` }
    const folder = folderWith({ api: { restapi } })
    const lock = await lockFolder(folder)
    onTestFinished(() => lock.release())
    const { about } = await doctor(folder)
    expect(about('history')).toEqual([
      expect.stringMatching(`^WARN .*another peer answers .*${other.id} instead of ${SELF}`),
    ])
    expect(about('majority')).toEqual([])
  })

  it.each([
    ['0.20.0', true, []],
    ['0.19.2', true, [/^FAIL .*Kubo 0.19.2 is too old: the oldest supported version is 0.20/]],
    ['0.43.1', false, [/^FAIL .*"sync": false.*power failure/]],
  ])('checks Kubo %s with sync %s', async (version, sync, lines) => {
    await using kubo = await FakeKubo.start()
    Object.assign(kubo, { version, config: { Datastore: { Spec: { type: 'flatfs', path: 'blocks', sync } } } })
    const folder = folderWith({ ipfs_connector: { ipfshttp: { node_multiaddress: kubo.api } } })
    expect((await doctor(folder)).about('Kubo')).toEqual(lines.map((line) => expect.stringMatching(line)))
    kubo.config = {}
    kubo.fail('version', { type: 'answer', status: 403, body: 'forbidden' })
    const { code, about } = await doctor(folder)
    expect([code, about('Kubo')]).toEqual([0, []])
  })

  it('finds an unusable lock file', async () => {
    const folder = folderWith()
    writeFileSync(join(folder, 'cluster.lock'), 'content')
    const { code, about } = await doctor(folder)
    expect(code).toBe(1)
    expect(about('lock')[0]).toMatch(
      /^FAIL .*cluster\.lock: it is not empty, so it is not a lock file.*Fix: remove the file/,
    )
  })

  it('distinguishes reachable peers, peers with another secret and unreachable peers, and checks the quorum', async () => {
    const reachable = await otherPeer(goldenSecret())
    const stranger = await otherPeer(new Uint8Array(32))
    const away = '/ip4/127.0.0.1/tcp/1/p2p/12D3KooWGXbQDTi3ukuHn8yeXZu6sux2WK4AEbhv6Tn1XBjQYWJX'
    const ids = [reachable, stranger, away].map((address) => address.split('/').at(-1) ?? '')
    const folder = folderWith({ 'consensus.raft.init_peerset': [SELF, ...ids] })
    writeFileSync(join(folder, 'peerstore'), `${reachable}\n${stranger}\n${away}\n/ip4/bad\n`)
    const { about } = await doctor(folder)
    expect(about('peer')[0]).toContain(`PASS  peer: ${reachable} is reachable and has the same secret`)
    const [ours, theirs] = [goldenSecret(), new Uint8Array(32)].map(secretFingerprint)
    expect(about('secret')[0]).toContain(`fingerprint ${ours}`)
    expect(about('peer')[1]).toMatch(
      new RegExp(`^WARN .*the secrets differ: ours is ${ours}, theirs is ${theirs}. Fix: copy cluster.secret`),
    )
    expect(about('peer')[2]).toMatch(/^WARN .*connection refused/)
    expect(about('peerstore')[0]).toMatch(/peerstore:4 is skipped: \/ip4\/bad/)
    expect(about('majority')[0]).toContain(
      'WARN  majority: 2 of 4 peers in init_peerset are up, including this one; a quorum needs 3',
    )
  })

  it('checks the quorum of a member against its peerstore', async () => {
    const reachable = await otherPeer(goldenSecret())
    const away = '/ip4/127.0.0.1/tcp/1/p2p/12D3KooWGXbQDTi3ukuHn8yeXZu6sux2WK4AEbhv6Tn1XBjQYWJX'
    const folder = folderWith()
    mkdirSync(join(folder, 'raft/wal'), { recursive: true })
    writeFileSync(join(folder, 'peerstore'), `${reachable}\n${away}\n`)
    expect((await doctor(folder)).about('majority')[0]).toContain(
      'PASS  majority: 2 of 3 peers in the peerstore are up',
    )
    writeFileSync(join(folder, 'peerstore'), `${away}\n`)
    expect((await doctor(folder)).about('majority')[0]).toMatch(/^FAIL .*1 of 2 .* nothing can be pinned without them/)
  })

  it('skips the quorum check for a removed peer', async () => {
    const folder = folderWith()
    await new RaftFolder(join(folder, 'raft')).rememberRemoval()
    writeFileSync(join(folder, 'peerstore'), `${await otherPeer(goldenSecret())}\n`)
    const { about } = await doctor(folder)
    expect(about('state')).toEqual([expect.stringMatching(/^FAIL .*was removed/)])
    expect(about('majority')).toEqual([])
  })

  it.each([
    ['outsider', 'is not in the peerset'],
    ['follower', 'but this peer knows no leader'],
  ] as const)('does not trust the peerstore of a running %s without a leader', async (role, text) => {
    const { config } = await loadConfig({ folder: folderWith(), logger, env: {} })
    const indexes = { appliedIndex: 1, commitIndex: 1, leaderContactMs: 5_000 }
    const status = { ready: false, role, leader: undefined, cluster: undefined, ...indexes }
    const reached = [{ address: '', peer: 'other', error: undefined, fix: '' }]
    expect(checkQuorum(config, { id: SELF, isMember: true, status }, reached)).toMatchObject([
      { level: 'FAIL', text: expect.stringContaining(text) },
    ])
  })

  it('believes a running peer that has a leader and a quorum, although its own dials fail', async () => {
    const { config } = await loadConfig({ folder: folderWith(), logger, env: {} })
    const dials = ['a', 'b'].map((peer) => ({ address: `/${peer}`, peer, error: 'timed out', fix: undefined }))
    const report = (leader: string | undefined, down?: string[]) => {
      const quorum = down && { voters: [SELF, 'a', 'b'], down, failureTolerance: 0 }
      const status = { ...fakeReadyStatus, leader, ...(quorum && { quorum }) }
      const findings = [
        ...addressFindings(dials, status),
        ...checkQuorum(config, { id: SELF, isMember: true, status }, dials),
      ]
      return findings.map(findingLine)
    }
    expect(report('a', ['b'])).toEqual([
      expect.stringMatching(/^WARN .*that peer is up, but a new connection to it failed: timed out. Fix: check/),
      expect.stringMatching(/^WARN .*timed out. Fix: start that peer/),
      expect.stringMatching(/^PASS {2}majority/),
    ])
    expect(report('a').at(-1)).toMatch(/^PASS {2}majority/)
    expect(report(SELF, ['a', 'b']).at(-1)).toMatch(/^FAIL .*unreachable: a, b. Fix: start these peers/)
    expect(report(undefined, []).at(-1)).toMatch(/^FAIL .*1 of 3 voters.*nothing can be pinned/)
  })

  it('fails without a quorum and names the guide, but no survivors, whatever the peer can see', async () => {
    const { config } = await loadConfig({ folder: folderWith(), logger, env: {} })
    const leaderless = { ...fakeReadyStatus, ready: false, role: 'candidate', leader: undefined } as const
    const statuses = [undefined, ...[0, 3_600_000].map((leaderContactMs) => ({ ...leaderless, leaderContactMs }))]
    for (const status of statuses) {
      for (const seen of ['', 'a']) {
        const dials = [...'abc'].map((peer) => ({
          address: '',
          peer,
          error: peer === seen ? undefined : 'no',
          fix: '',
        }))
        const [line] = checkQuorum(config, { id: SELF, isMember: true, status }, dials).map(findingLine)
        expect(line).toMatch(/^FAIL .*majority-lost\.md/)
        expect(line).not.toContain('state recover')
      }
    }
  })

  it.each([
    ['list it', { members: [SELF, 'a', 'b'], cluster: 'one' }, /^PASS {2}majority: 3 of 3/],
    ['have removed it', { members: ['a', 'b'], cluster: 'one' }, /^FAIL {2}membership: this peer was removed/],
    ['have lost their logs', { members: [], cluster: undefined }, /^FAIL {2}majority: 1 of 3/],
    // The other cluster may be an empty one, so this peer must not be told to join it.
    ['belong to another cluster', { members: ['a', 'b'], cluster: 'two' }, /^FAIL {2}majority: 1 of 3/],
  ])('tells a stopped peer whose members %s', async (_, view, line) => {
    const { config } = await loadConfig({ folder: folderWith(), logger, env: {} })
    const dials = ['a', 'b'].map((peer) => ({ address: '', peer, error: undefined, fix: '', view }))
    const findings = checkQuorum(config, { id: SELF, isMember: true, cluster: 'one' }, dials)
    expect(findings.map(findingLine)).toEqual([expect.stringMatching(line)])
  })

  it('counts only the voters of a running peer, and names settings that are not in effect', async () => {
    const { config } = await loadConfig({ folder: folderWith(), logger, env: {} })
    const quorum = { voters: ['a', 'b', 'c'], down: ['c'], failureTolerance: 0, maxVoters: 3 }
    const status = { ...fakeReadyStatus, role: 'non-voter', quorum } as const
    const dials = [...'abcdefg'].map((peer) => ({
      address: '',
      peer,
      error: peer > 'b' ? 'refused' : undefined,
      fix: '',
    }))
    expect(checkQuorum(config, { id: SELF, isMember: true, status }, dials)).toMatchObject([
      { level: 'PASS', text: '2 of 3 voters are up; a quorum needs 2' },
    ])
    expect(checkQuorum(config, { id: SELF, isMember: true }, dials)).toMatchObject([
      { level: 'WARN', fix: expect.not.stringContaining('state recover') },
    ])
    expect(voterFindings(status, { max_voters: 5, never_vote: true })).toMatchObject([
      {
        level: 'PASS',
        text: expect.stringMatching(/non-voter; 2 of 3 voters are up; failure tolerance: 0/),
      },
      { level: 'WARN', text: 'max_voters is 5 here, but the cluster uses 3' },
    ])
  })

  it('lists initial peers without a known address', async () => {
    const unknown = '12D3KooWGXbQDTi3ukuHn8yeXZu6sux2WK4AEbhv6Tn1XBjQYWJX'
    const { about } = await doctor(folderWith({ 'consensus.raft.init_peerset': [SELF, unknown] }))
    expect(about('peerstore')[0]).toContain(`no known address for ${unknown}`)
    expect(about('init_peerset')[0]).toContain('2 voters tolerate 0 failures')
  })

  it('finds a join that has not succeeded yet', async () => {
    const folder = folderWith()
    await new RaftFolder(join(folder, 'raft')).rememberJoin([ADDRESS])
    expect((await doctor(folder)).about('state')[0]).toMatch(
      /^WARN .*has not finished joining the cluster at \/ip4\/10\.0\.0\.1/,
    )
  })

  it('finds that the peer was removed from its cluster, and would not start', async () => {
    const folder = folderWith()
    await new RaftFolder(join(folder, 'raft')).rememberRemoval()
    const { code, about } = await doctor(folder)
    expect(code).toBe(1)
    expect(about('state')[0]).toMatch(/^FAIL .*was removed from its cluster.*Fix: to rejoin, .*--join/)
  })

  it('explains how the next start handles an interrupted import', async () => {
    const folder = folderWith()
    await new RaftFolder(join(folder, 'raft')).rememberRemoval()
    mkdirSync(join(folder, 'raft.next/wal'), { recursive: true })
    const { code, about } = await doctor(folder)
    expect(code).toBe(0)
    expect(about('state')).toEqual([expect.stringMatching(/^WARN .*was interrupted.*the next start will complete it/)])
    expect(about('init_peerset')).toEqual([])
    mkdirSync(join(folder, 'raft/wal'), { recursive: true })
    expect((await doctor(folder)).about('state')[0]).toMatch(
      /^WARN .*was interrupted.*still has its old state.*run the import again/,
    )
  })

  it('finds a corrupt raft log', async () => {
    const folder = folderWith()
    mkdirSync(join(folder, 'raft/wal'), { recursive: true })
    writeFileSync(join(folder, 'raft/wal/000000000001.wal'), 'garbage')
    const { code, about } = await doctor(folder)
    expect(code).not.toBe(0)
    expect(about('state')).toEqual([expect.stringMatching(/^FAIL.*000000000001.wal is corrupt.*state cleanup/)])
  })

  it('treats an empty raft directory as no state, as a start does', async () => {
    const folder = folderWith()
    mkdirSync(join(folder, 'raft'))
    expect((await doctor(folder)).about('state')[0]).toBe('PASS  state: none yet')
  })

  it('finds a truncated identity.json, even if service.json has a legacy identity', async () => {
    const { id, private_key } = JSON.parse(goldenText('identity.json'))
    const folder = folderWith({ 'cluster.id': id, 'cluster.private_key': private_key })
    const file = join(folder, 'identity.json')
    writeFileSync(file, '{"id":')
    expect((await doctor(folder)).about('identity')[0]).toMatch(/^FAIL .*invalid JSON/)
    rmSync(file)
    expect((await doctor(folder)).about('identity')[0]).toMatch(/^PASS .*the next start will move it/)
    writeFileSync(
      join(folder, 'service.json'),
      JSON.stringify(changed({ ...quiet, 'cluster.id': id, 'cluster.private_key': 'x' })),
    )
    expect((await doctor(folder)).about('identity')[0]).toMatch(/^FAIL .*error decoding private_key/)
  })

  it('finds an unreachable IPFS daemon, and a disk that is too small for the embedded node', async () => {
    const kubo = { ipfs_connector: { ipfshttp: { node_multiaddress: '/ip4/127.0.0.1/tcp/1' } } }
    expect((await doctor(folderWith(kubo))).about('IPFS')[0]).toMatch(
      /^FAIL .*not reachable at \/ip4\/127\.0\.0\.1\/tcp\/1.*Fix: .*init --ipfs embedded/,
    )
    const large = { ipfs_connector: { embedded: { storage_max: '8000TB' } } }
    expect((await doctor(folderWith(large))).about('IPFS')[0]).toMatch(/^WARN .*storage_max/)
  })

  it.each([
    [{}, /^PASS .*is private/],
    [{ network: 'public', bootstrap: [] }, /^WARN .*announces nothing/],
  ])('says what an embedded node with %j shares', async (settings, line) => {
    const ipfs_connector = { embedded: { ...quiet.ipfs_connector.embedded, ...settings } }
    expect((await doctor(folderWith({ ipfs_connector }))).about('sharing')[0]).toMatch(line)
  })

  it('finds a clock that was set back', async () => {
    const folder = folderWith()
    mkdirSync(join(folder, 'raft'))
    const future = Date.now() / 1_000 + 3_600
    utimesSync(join(folder, 'service.json'), future, future)
    expect((await doctor(folder)).about('clock')[0]).toMatch(/^WARN .*service\.json was written at/)
  })

  it('never shows the secret', async () => {
    const { lines } = await doctor(folderWith())
    expect(lines.join('\n')).not.toContain(Buffer.from(goldenSecret()).toString('hex'))
  })
})

it('reports a scheduled backup that is overdue, recent or failing', async () => {
  const folder = folderWith({ 'cluster.backup_interval': '1h' })
  const about = async () => (await doctor(folder)).about('backup').join()
  const backUp = (offsetMs: number) => {
    const time = new Date(Date.now() + offsetMs).toISOString().replace(/[-:]|\.\d+/g, '')
    writeFileSync(join(folder, 'backups', `pins-${time}.backup`), '')
  }
  expect(await about()).toBe('')
  mkdirSync(join(folder, 'backups'))
  backUp(-2 * 3_600_000)
  expect(await about()).toMatch(/^WARN .* is from .*ClusterBackupTooOld/)
  backUp(-3_600_000)
  expect(await about()).toMatch(/^PASS /)
  writeFileSync(join(folder, 'backup-error.txt'), 'disk full')
  expect(await about()).toMatch(/^WARN .* failed: disk full/)
})
