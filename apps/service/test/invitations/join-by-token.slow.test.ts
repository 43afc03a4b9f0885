import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { RaftFolder } from '@cluster/core'
import { ClusterError, PinKey, PUBLIC_BACKUPS } from '@cluster/interface'
import { createClient } from '@cluster/rest-api/client'
import { systemClock } from '@cluster/runtime'
import { freePort, MemoryLogger } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { loadPeer } from '../../src/daemon/load-peer.ts'
import { failureLine } from '../../src/failure.ts'
import { generateIdentity } from '../../src/identity.ts'
import { redeemInto } from '../../src/init/by-token.ts'
import { type InitOptions, initialise } from '../../src/init/initialise.ts'
import { joinOnStart } from '../../src/init/join-on-start.ts'
import { createToken, parseToken } from '../../src/invitations/token.ts'
import { type RunningPeer, runPeer } from '../../src/peer/run-peer.ts'
import { temporaryFolder } from '../folder.ts'
import { startProgram } from '../program.ts'
import { startAll, TestPeer } from '../running.ts'

const SECRET = 'ab'.repeat(32)
const ANY_PORT = '/ip4/127.0.0.1/tcp/0'
const LOCAL = {
  CLUSTER_MDNSINTERVAL: '0s',
  CLUSTER_LISTENMULTIADDRESS: ANY_PORT,
  CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: ANY_PORT,
  CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: ANY_PORT,
  CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: ANY_PORT,
  CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/ip4/127.0.0.1/tcp/1',
  CLUSTER_IPFSPROXY_NODEMULTIADDRESS: '/ip4/127.0.0.1/tcp/1',
}

const clientOf = (peer: TestPeer) => createClient({ host: peer.restUrl })

/** Stores a version as `save` does. Its CID has the content inline, because these peers have no IPFS node. */
const saveTo = (client: ReturnType<typeof clientOf>) =>
  client.setNamedPin('docs', 'bafkqaaa', { metadata: { [PinKey.savedFrom]: 'laptop:/docs' } }, { keep: 3 })

async function member(settings: TestPeer['settings'] = {}): Promise<TestPeer> {
  const peer = await TestPeer.create()
  Object.assign(peer.settings, { 'cluster.secret': SECRET, ...settings })
  await startAll([peer])
  return peer
}

/** A machine whose configuration directory does not exist yet, and neither does its parent. */
function machine() {
  const root = temporaryFolder()
  const folder = join(root, 'home', 'conf')
  const session = (env = {}, force = false) => ({
    folder,
    force,
    logger: new MemoryLogger(),
    env: { ...LOCAL, ...env },
  })
  let running: RunningPeer | undefined
  return {
    folder,
    session,
    running: () => running ?? expect.unreachable(),
    written: () => readdirSync(root),
    config: () => JSON.parse(readFileSync(join(folder, 'service.json'), 'utf8')),
    /** Resolves to `ok`, or to the line that the program would print. */
    init: (token: string | undefined, more: Partial<InitOptions> = {}) =>
      initialise({
        session: session(),
        source: undefined,
        consensus: 'raft',
        datastore: 'pebble',
        ipfs: 'kubo',
        customSecret: false,
        peers: undefined,
        randomPorts: false,
        join: token,
        say: () => {},
        seed: { seed: undefined, index: undefined, expect: undefined },
        input: Readable.from([]),
        output: { write: () => true },
        ...more,
      }).then(() => 'ok', failureLine),
    /** What `daemon --join` does before it runs the peer. Resolves like `init`. */
    join: (token: string) =>
      joinOnStart({ session: session(), token, hasBootstrap: false, say: () => {} }).then(() => 'ok', failureLine),
    async daemon(env = {}, logger = new MemoryLogger()) {
      const loaded = await loadPeer(session(env), () => {})
      const started = await runPeer({
        ...loaded,
        configFolder: folder,
        bootstrap: [],
        leaveOnShutdown: false,
        stop: new AbortController().signal,
        logger,
        clock: systemClock,
      })
      running = started
      // The error that has stopped a peer is reported by `ready`.
      onTestFinished(() => started.stop().catch(() => undefined))
      await started.ready
      return loaded.identity.id
    },
  }
}

it('a new peer inherits the secret and the cluster-wide settings, and joins even if the inviter is down', async () => {
  const settings = {
    'cluster.secret': SECRET,
    'cluster.replication_factor_min': 2,
    'cluster.replication_factor_max': 3,
  }
  const peers = await TestPeer.listed(3, { ...settings, 'cluster.peername': 'old' })
  const [inviter, other] = peers
  if (!inviter || !other) throw new Error('expected three peers')
  await startAll(peers)
  const { token, id } = await clientOf(inviter).invite()
  const spare = await clientOf(inviter).invite()
  const joiner = machine()
  const session = joiner.session({ CLUSTER_JOINTOKEN: `${token}\n`, CLUSTER_REPLICATIONFACTORMAX: '4' })
  expect(await joiner.init(undefined, { session })).toBe('ok')
  expect(joiner.config().cluster).toMatchObject({
    secret: SECRET,
    replication_factor_min: 2,
    replication_factor_max: 4,
  })
  expect(joiner.config().cluster.peername).not.toBe('old')

  const elsewhere = clientOf(other)
  expect(await elsewhere.revokeInvitation(spare.id)).toMatchObject({ state: 'revoked', peer: inviter.id })
  const { invitations } = await elsewhere.invitations()
  expect(invitations.map(({ state }) => state)).toEqual(['used', 'revoked'])
  await expect(elsewhere.revokeInvitation('0'.repeat(16))).rejects.toMatchObject({ code: 'INVITATION_NOT_FOUND' })
  expect(inviter.logged + readFileSync(join(inviter.folder, 'raft', 'invitations.json'))).not.toContain(token)

  await inviter.stop()
  await expect(elsewhere.revokeInvitation(id)).rejects.toMatchObject({ code: 'REVOCATION_UNCONFIRMED', status: 503 })
  expect(await elsewhere.invitations()).toEqual({ invitations: [], unreachable: [inviter.id] })
  const joined = await joiner.daemon()
  await expect.poll(() => other.members()).toContain(joined)
})

it('a node that serves strangers is refused by a private cluster before it uses the token, until that is accepted', async () => {
  const embedded = { network: 'fetching', listen_multiaddress: ANY_PORT }
  const client = clientOf(await member({ ipfs_connector: { embedded } }))
  const { token } = await client.invite()
  const [joiner, other] = [machine(), machine()]
  const refused = /serves strangers.*--ipfs embedded.*public-backups allow/s
  expect(await other.init(token, { ipfs: 'embedded', network: 'public' })).toMatch(refused)
  expect(other.written()).toEqual([])
  await joiner.init(undefined)
  expect(await joiner.join(token)).toMatch(refused)
  expect(joiner.config().cluster.secret).not.toBe(SECRET)
  await joiner.init(undefined, { session: joiner.session({}, true), ipfs: 'embedded' })
  expect(await joiner.join(token)).toBe('ok')
  expect(joiner.config().cluster.secret).toBe(SECRET)
  await client.pin(PUBLIC_BACKUPS.cid)
  expect(await other.init((await client.invite()).token)).toBe('ok')
})

it('a new peer gets the routers of a new configuration only if it searches, and the inviting peer has no embedded node', async () => {
  const embedded = { network: 'fetching', listen_multiaddress: ANY_PORT }
  const [withoutRouters, withKubo] = await Promise.all([member({ ipfs_connector: { embedded } }), member()])
  await clientOf(withoutRouters).pin(PUBLIC_BACKUPS.cid)
  const routersAfter = async (inviter: TestPeer, network?: string) => {
    const joiner = machine()
    expect(await joiner.init((await clientOf(inviter).invite()).token, { ipfs: 'embedded', network })).toBe('ok')
    return joiner.config().ipfs_connector.embedded.routers
  }
  expect(await routersAfter(withoutRouters)).toBeUndefined()
  expect(await routersAfter(withoutRouters, 'public')).toBeUndefined()
  expect(await routersAfter(withKubo)).toBeUndefined()
  expect(await routersAfter(withKubo, 'fetching')).toContain('https://cid.contact')
})

it('a token that is expired, used, revoked or altered is refused with the reason, and nothing is written', async () => {
  const inviter = await member()
  const client = clientOf(inviter)
  const [expired, used, revoked, good] = await Promise.all(
    [{ ttlMs: 1 }, {}, {}, {}].map((each) => client.invite(each)),
  )
  if (!expired || !used || !revoked || !good) throw new Error('expected four invitations')
  expect(await machine().init(used.token)).toBe('ok')
  await client.revokeInvitation(revoked.id)
  await inviter.stop()
  const joiner = machine()
  expect(await joiner.init(good.token)).toMatch(/is not available .*ECONNREFUSED/)
  expect(await joiner.init(expired.token)).toMatch(/refused: it expired at \d{4}-/)

  await startAll([inviter])
  const cases = [
    [expired.token, /refused: it expired at \d{4}-/],
    [used.token, /refused: it has already been used by 12D3/],
    [revoked.token, /refused: it was revoked/],
    [good.token.slice(0, -5), /refused: it was altered or copied incompletely/],
    [createToken(parseToken(good.token)), /refused: .* does not know it: it was altered/],
  ] as const
  for (const [token, reason] of cases) {
    const line = await joiner.init(token)
    expect(line).toMatch(reason)
    expect(line).not.toContain(token)
    expect(joiner.written()).toEqual([])
  }
  expect(await joiner.init(good.token)).toBe('ok')
})

it('of several machines that race for a token, as many succeed as it has uses, and the others write nothing', async () => {
  const { token } = await clientOf(await member()).invite({ uses: 2 })
  const machines = Array.from({ length: 5 }, machine)
  const results = await Promise.all(machines.map((each) => each.init(token)))
  const losers = machines.filter((_, index) => results[index] !== 'ok')
  expect(losers.map((each) => each.written())).toEqual([[], [], []])
  for (const line of results) expect(line).toMatch(/^ok$|already been used by 2 peers/)
})

it('the identity is removed again if the token is refused after the check, but kept if the outcome is unknown', async () => {
  const joiner = machine()
  const failing = async (err: Error) =>
    redeemInto(joiner.session(), await generateIdentity(), { redeem: () => Promise.reject(err) }, async () => {})
  await expect(failing(new ClusterError('TOKEN_REFUSED', { reason: 'used', why: '' }))).rejects.toThrow()
  expect(joiner.written()).toEqual([])
  await expect(failing(new ClusterError('INVITER_UNREACHABLE', { peer: '', attempts: [] }))).rejects.toThrow()
  expect(readdirSync(joiner.folder)).toEqual(['identity.json'])
})

it('a local problem does not use the token up, and an init that failed after using it can be repeated', async () => {
  const client = clientOf(await member({ 'cluster.replication_factor_min': 2, 'cluster.replication_factor_max': 2 }))
  const { token } = await client.invite()
  const joiner = machine()
  const withEnv = (env: object) => joiner.init(token, { session: joiner.session(env) })
  expect(await withEnv({ CLUSTER_SECRET: 'cd'.repeat(32) })).toContain(
    'CLUSTER_SECRET is not the secret of the cluster',
  )
  expect(await withEnv({ CLUSTER_REPLICATIONFACTORMIN: '3' })).toContain('is larger than replication_factor_max')
  expect(await joiner.init(token, { customSecret: true })).toContain('cannot be combined with --custom-secret')
  expect(await joiner.init('')).toContain('the join token is empty')
  expect(await joiner.init(undefined, { source: token })).toBe(
    'the argument is a join token. Fix: put --join before it',
  )
  expect(joiner.written()).toEqual([])

  const old = machine()
  expect(await old.init(undefined)).toBe('ok')
  expect(await old.init(token)).toContain('service.json already exists')
  mkdirSync(join(old.folder, 'raft'))
  writeFileSync(join(old.folder, 'raft', 'raft.db'), 'pins')
  expect(await old.init(token, { session: old.session({}, true) })).toContain('holds the state of a cluster')
  expect((await client.invitations()).invitations).toMatchObject([{ state: 'open' }])

  const obstacle = join(joiner.folder, 'peerstore')
  mkdirSync(obstacle, { recursive: true })
  expect(await joiner.init(token)).toContain('error saving peerstore')
  expect(existsSync(join(joiner.folder, 'service.json'))).toBe(false)
  expect((await client.invitations()).invitations).toMatchObject([{ state: 'used' }])
  rmSync(obstacle, { recursive: true })
  expect(await withEnv({ CLUSTER_SECRET: SECRET })).toBe('ok')
})

it('the token is found in the whole output of `peers invite`', async () => {
  const client = clientOf(await member())
  const { token, id } = await client.invite({ uses: 3 })
  const [line, note] = [
    `ipfs-cluster-service init --join ${token}\r\n`,
    `To revoke it: peers invite --revoke ${id}\r\n`,
  ]
  const fromFile = (content: string) => {
    const joiner = machine()
    const file = join(temporaryFolder(), 'token')
    writeFileSync(file, content)
    return joiner.init(undefined, { session: joiner.session({ CLUSTER_JOINTOKEN_FILE: file }) })
  }
  expect(await fromFile(note)).toContain('does not start with join1_')
  expect(await fromFile(line + (await client.invite()).token)).toContain('found 2 join tokens')
  expect(await fromFile(line + note)).toBe('ok')
  expect(await fromFile(JSON.stringify({ id, token }))).toBe('ok')
  expect(await machine().init('-', { input: Readable.from([note, line]) })).toBe('ok')
})

it.each(['interrupted', 'completed'])('a plain init after a %s `init --join` leaves no join behind', async (how) => {
  const inviter = await member()
  const joiner = machine()
  const { token } = await clientOf(inviter).invite()
  const obstacle = join(joiner.folder, 'peerstore')
  if (how === 'interrupted') mkdirSync(obstacle, { recursive: true })
  await joiner.init(token)
  if (how === 'interrupted') {
    rmSync(obstacle, { recursive: true })
    expect(await joiner.init(undefined)).toContain('holds an unfinished join')
    expect(existsSync(join(joiner.folder, 'service.json'))).toBe(false)
  }
  expect(await joiner.init(undefined, { session: joiner.session({}, true) })).toBe('ok')
  expect(joiner.config().cluster.secret).not.toBe(SECRET)
  await joiner.daemon({ CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '5s' })
  expect(await inviter.members()).toEqual([inviter.id])
})

it('addresses that are closed or lead to another peer are skipped', async () => {
  const [inviter, stranger] = await Promise.all([member(), member()])
  const wrong = [`/ip4/127.0.0.1/tcp/${await freePort()}`, stranger.address.replace(/\/p2p.*/, '')]
  const invite = (addresses: string[]) => clientOf(inviter).invite({ addresses })
  expect(await machine().init((await invite([...wrong, inviter.address])).token)).toBe('ok')
  expect(await machine().init((await invite(wrong)).token)).toMatch(/ECONNREFUSED.*does not know this invitation/)
  await expect(invite([stranger.address])).rejects.toThrow('it is not a TCP address of this peer')
})

it('a new secret voids the tokens, and a cluster without a secret creates none', async () => {
  const inviter = await member()
  const { token } = await clientOf(inviter).invite()
  for (const options of [{ ttlMs: 0 }, { ttlMs: 169 * 3_600_000 }, { uses: 0 }, { uses: 1_001 }])
    await expect(clientOf(inviter).invite(options)).rejects.toMatchObject({ status: 400 })
  const restartWith = async (secret: string) => {
    await inviter.stop()
    inviter.settings['cluster.secret'] = secret
    await startAll([inviter])
  }
  await restartWith('cd'.repeat(32))
  expect(await machine().init(token)).toContain('the cluster or its secret has changed')
  inviter.settings['cluster.allow_anonymous'] = true
  await restartWith('')
  await expect(clientOf(inviter).invite()).rejects.toThrow('this cluster has no secret')
})

it('the daemon joins only the cluster that the token named, and never starts one of its own', async () => {
  const inviter = await member()
  const named = await inviter.cluster()
  const [first, second] = [await clientOf(inviter).invite(), await clientOf(inviter).invite()]
  const joiner = machine()
  expect(await joiner.init(first.token)).toBe('ok')
  await inviter.stop()
  inviter.wipe()
  await startAll([inviter])
  expect(await machine().init(second.token)).toContain('the inviting peer has left its cluster or lost its data')

  for (let start = 0; start < 2; start++) {
    const starting = joiner.daemon({ CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '1ms' })
    const cause = { message: expect.stringContaining(`the join token was for cluster ${named}`) }
    await expect(starting).rejects.toMatchObject({ code: 'JOIN_INTENT', cause })
  }
  expect(await inviter.members()).toEqual([inviter.id])
  expect(await new RaftFolder(join(joiner.folder, 'raft')).hasContent()).toBe(false)
})

it('`daemon --join` continues an interrupted first run, and needs its token only until it has used it', async () => {
  const [inviter, stranger] = await Promise.all([member(), member()])
  const client = clientOf(inviter)
  const [{ token, id }, expired] = [await client.invite(), await client.invite({ ttlMs: 1 })]
  const joiner = machine()
  const obstacle = join(joiner.folder, 'peerstore')
  mkdirSync(obstacle, { recursive: true })
  expect(await joiner.join(token)).toContain('error saving peerstore')
  rmSync(obstacle, { recursive: true })
  expect(await joiner.join(token)).toBe('ok')
  await client.revokeInvitation(id)
  expect(await joiner.join(token)).toBe('ok')
  const joined = await joiner.daemon()
  expect(await inviter.members()).toContain(joined)

  const foreign = await clientOf(stranger).invite()
  expect(await joiner.join(foreign.token)).toContain('the join token is for another cluster')
  await clientOf(stranger).revokeInvitation(foreign.id)
  for (const each of [token, expired.token, foreign.token, '']) expect(await joiner.join(each)).toBe('ok')

  const twin = machine()
  mkdirSync(twin.folder, { recursive: true })
  writeFileSync(join(twin.folder, 'identity.json'), readFileSync(join(joiner.folder, 'identity.json')))
  const spare = await client.invite()
  expect(await twin.join(spare.token)).toContain(`the ID of a running member, ${joined}`)
  expect(await machine().join(spare.token)).toBe('ok')
})

it('after a removal, the token of the removed peer admits nobody, and a new one admits it again', async () => {
  const inviter = await member()
  const client = clientOf(inviter)
  const [{ token }, joiner] = [await client.invite({ uses: 5 }), machine()]
  expect(await joiner.join(token)).toBe('ok')
  const id = await joiner.daemon()
  await client.pin(PUBLIC_BACKUPS.cid)
  await saveTo(client)
  await Array.fromAsync(client.peerRemoval(id, { isForced: true }))
  await joiner.running().stopped

  for (const each of [joiner, machine()]) expect(await each.join(token)).toContain('has since been removed')
  const fresh = machine()
  for (const each of [fresh, joiner]) {
    expect(await each.join((await client.invite()).token)).toBe('ok')
    const joined = await each.daemon()
    expect(await inviter.members()).toContain(joined)
  }
})

it('`daemon --join` readmits a peer that was removed while it was down, and so still has its state', async () => {
  const peers = await TestPeer.listed(2, { 'cluster.secret': SECRET })
  await startAll(peers)
  const [inviter = expect.unreachable()] = peers
  const [client, joiner] = [clientOf(inviter), machine()]
  const { token } = await client.invite()
  expect(await joiner.join(token)).toBe('ok')
  const id = await joiner.daemon()
  await joiner.running().stop()
  await Array.fromAsync(client.peerRemoval(id, { isForced: true }))
  await client.pin(PUBLIC_BACKUPS.cid)
  await saveTo(client)

  expect(await joiner.join(token)).toBe('ok')
  await expect(joiner.daemon()).rejects.toMatchObject({ code: 'REMOVED' })
  await joiner
    .running()
    .stop()
    .catch(() => undefined)
  expect(await joiner.join((await client.invite()).token)).toBe('ok')
  await joiner.daemon()
  expect(await inviter.members()).toContain(id)
})

it.each([true, false])('a joining peer takes auto_gc from its cluster: %s', async (isOn) => {
  const { token } = await clientOf(await member({ 'cluster.auto_gc': isOn })).invite()
  const joiner = machine()
  expect(await joiner.init(token, { ipfs: 'embedded' })).toBe('ok')
  expect(joiner.config().cluster.auto_gc).toBe(isOn || undefined)
})

it('`daemon --join` after `init` keeps the local settings, and a new identity brings a new node key', async () => {
  const client = clientOf(await member({ 'cluster.history_retention': '1h' }))
  const joiner = machine()
  const session = joiner.session({ CLUSTER_PEERNAME: 'attic' })
  expect(await joiner.init(undefined, { session, ipfs: 'embedded' })).toBe('ok')
  const node = join(joiner.folder, 'ipfs')
  mkdirSync(node)
  writeFileSync(join(node, 'key'), 'the key of another machine')
  rmSync(join(joiner.folder, 'identity.json'))

  const revoked = await client.invite()
  await client.revokeInvitation(revoked.id)
  expect(await joiner.join(revoked.token)).toContain('it was revoked')
  expect(readdirSync(node)).toEqual(['key'])
  expect(await joiner.join((await client.invite()).token)).toBe('ok')
  expect(joiner.config().cluster).toMatchObject({ peername: 'attic', secret: SECRET, history_retention: '1h0m0s' })
  expect(readdirSync(node)).toEqual(['key.old.0'])
})

it('SIGTERM stops a daemon that is waiting for its token', async () => {
  const child = startProgram({ home: join(temporaryFolder(), 'home'), args: ['daemon', '--join', '-'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stderr, 'data')
  child.kill('SIGTERM')
  expect(await once(child, 'exit')).toEqual([0, null])
})
