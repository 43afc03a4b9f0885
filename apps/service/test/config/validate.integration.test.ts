import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { errorText } from '@cluster/interface'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it } from 'vitest'
import type { Session } from '../../src/commands/base-command.ts'
import type { Environment } from '../../src/config/environment.ts'
import { loadConfig } from '../../src/config/load.ts'
import { machineProblems } from '../../src/config/machine.ts'
import type { JsonObject } from '../../src/config/walk.ts'
import { runDaemon } from '../../src/daemon/run-daemon.ts'
import { configFindings } from '../../src/doctor/config-check.ts'
import { exitCodeOf } from '../../src/exit-codes.ts'
import { rootCauseOf } from '../../src/failure.ts'
import { temporaryFolder } from '../folder.ts'
import { TestPeer } from '../running.ts'
import { changed, goldenText } from './golden-file.ts'

function sessionWith(changes: JsonObject, env: Environment = {}): Session {
  const folder = temporaryFolder()
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'service.json'), JSON.stringify(changed(changes)).replaceAll('/FOLDER', folder))
  writeFileSync(join(folder, 'identity.json'), goldenText('identity.json'))
  return { folder, force: false, logger: new MemoryLogger(), env }
}

/** The failures of `config check`, which must be those with which the daemon exits before it starts a peer. */
async function failuresOf(session: Session): Promise<readonly string[]> {
  const checked = (await configFindings(session)).flatMap(({ level, text }) => (level === 'FAIL' ? text : []))
  const flags = { bootstrap: undefined, leave: false, stats: false, tracing: false }
  const options = { session, ...flags, stop: AbortSignal.abort(), say: () => undefined }
  const refused = await runDaemon(options, () => expect.unreachable()).then(
    () => [],
    (err: unknown) => [errorText(rootCauseOf(err))],
  )
  expect(refused).toEqual(checked)
  return checked
}

const UDP = '/ip4/127.0.0.1/udp/7000'
/** Addresses that are reserved for documentation, so that no machine can bind them. */
const [FOREIGN, FOREIGN_6] = ['/ip4/203.0.113.77/tcp/7000', '/ip6/2001:db8::77/tcp/7000']
const OWN = '/ip4/127.0.0.1/tcp/0'
const API_HOST = { ...JSON.parse(goldenText('identity.json')), libp2p_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' }
const TRACING = { 'observations.tracing.enable_tracing': true }

it.each<[string, JsonObject, Environment]>([
  ['at most 32', { 'cluster.no_announce_multiaddress': '/ip4/10.0.0.0/ipcidr/33' }, {}],
  ['cluster.announce_multiaddress', { 'cluster.announce_multiaddress': '/unix/FOLDER/peer' }, {}],
  ['embedded.listen_multiaddress', { ipfs_connector: { embedded: { listen_multiaddress: `${UDP}/quic-v1` } } }, {}],
  ['api.restapi: private_key', { 'api.restapi': { ...API_HOST, private_key: 'AAAA' } }, {}],
  ['has no TCP address', { 'api.pinsvcapi': { ...API_HOST, libp2p_listen_multiaddress: UDP } }, {}],
  ['api.ipfsproxy.node_multiaddress', { 'api.ipfsproxy.node_multiaddress': UDP }, {}],
  ['api.restapi.http_log_file', { 'api.restapi.http_log_file': 'missing/http.log' }, {}],
  ['is a directory', { 'api.ipfsproxy.log_file': '.' }, {}],
  ['too long', { 'api.restapi.http_listen_multiaddress': `/unix/FOLDER/${'a'.repeat(110)}` }, {}],
  ['ENOENT', { 'api.restapi.http_listen_multiaddress': '/unix/FOLDER/missing/api' }, {}],
  ['prometheus_endpoint', { 'observations.metrics': { enable_stats: true, prometheus_endpoint: UDP } }, {}],
  ['OTEL_EXPORTER_OTLP_ENDPOINT', TRACING, { OTEL_EXPORTER_OTLP_ENDPOINT: 'localhost:4318' }],
  ['api.s3: needs raft', { consensus: { crdt: { cluster_name: 'a' } } }, { CLUSTER_S3_HTTPLISTENMULTIADDRESS: OWN }],
  ['api.s3.ssl_cert_file: ENOENT', { 'api.s3': { ssl_cert_file: 'cert.pem', ssl_key_file: 'key.pem' } }, {}],
  ['error decoding cluster ID', {}, { CLUSTER_ID: 'one' }],
])('`config check` and the daemon refuse alike: %s', async (text, changes, env) => {
  expect(await failuresOf(sessionWith(changes, env))).toEqual([expect.stringContaining(text)])
})

it.each<[string, JsonObject, number]>([
  ['cluster.listen_multiaddress: cannot listen', { 'cluster.listen_multiaddress': [OWN, FOREIGN] }, 1],
  [FOREIGN_6, { 'cluster.listen_multiaddress': FOREIGN_6 }, 1],
  ['embedded.listen_multiaddress', { ipfs_connector: { embedded: { listen_multiaddress: FOREIGN } } }, 1],
  ['prometheus_endpoint', { 'observations.metrics': { enable_stats: true, prometheus_endpoint: FOREIGN } }, 1],
  ['api.restapi.http_listen_multiaddress', { 'api.restapi.http_listen_multiaddress': [OWN, FOREIGN_6] }, 8],
  ['already in use', { 'api.restapi.http_listen_multiaddress': '/unix/FOLDER/identity.json' }, 8],
  ['ENOTDIR', { ipfs_connector: { embedded: { folder: 'identity.json/a/b' } } }, 6],
  ['ENOENT', { ipfs_connector: { embedded: { folder: 'dangling' } } }, 6],
  ['EISDIR', { 'cluster.peerstore_file': '.' }, 6],
])('both refuse what does not suit this machine: %s', async (text, changes, code) => {
  const session = sessionWith(changes)
  symlinkSync('unmounted/ipfs', join(session.folder, 'dangling'))
  expect(await failuresOf(session)).toEqual([expect.stringContaining(text)])
  const { config } = await loadConfig(session)
  expect((await machineProblems(config, session.folder)).map(exitCodeOf)).toEqual([code])
})

it.each(['raft', 'cluster.lock'])('`config check` refuses a stray file named %s', async (name) => {
  const session = sessionWith({})
  writeFileSync(join(session.folder, name), 'text')
  const text = expect.stringContaining(join(session.folder, name))
  expect((await configFindings(session)).at(-1)).toMatchObject({ level: 'FAIL', text })
})

it('both accept valid settings, and ignore those of components that do not run', async () => {
  const changes = {
    'cluster.listen_multiaddress': [OWN, FOREIGN_6, `${FOREIGN}/ws`],
    'consensus.raft.data_folder': 'not/yet/there',
    'cluster.no_announce_multiaddress': ['/ip4/10.0.0.1/ipcidr/32', '/ip6/fc00::/ipcidr/64'],
    'api.restapi': { ...API_HOST, http_log_file: 'http.log', http_listen_multiaddress: '/unix/FOLDER/api' },
    ipfs_connector: { embedded: {} },
    'api.ipfsproxy.node_multiaddress': UDP,
    'observations.metrics.prometheus_endpoint': UDP,
  }
  expect(await failuresOf(sessionWith(changes, { OTEL_EXPORTER_OTLP_ENDPOINT: 'localhost:4318' }))).toEqual([])
})

it('both accept an IPv4-mapped address for the metrics', async () => {
  const metrics = { enable_stats: true, prometheus_endpoint: '/ip6/::ffff:127.0.0.1/tcp/0' }
  expect(await failuresOf(sessionWith({ 'observations.metrics': metrics }))).toEqual([])
})

it('`config check` warns about a missing identity, and then only warns about this machine', async () => {
  const session = sessionWith({ 'cluster.listen_multiaddress': FOREIGN })
  rmSync(join(session.folder, 'identity.json'))
  expect((await configFindings(session)).slice(-2)).toMatchObject([
    { level: 'WARN', subject: 'machine' },
    { level: 'WARN', subject: 'identity' },
  ])
})

it('peers start and connect with timeouts that are not whole milliseconds', async () => {
  const time = '5000.5ms'
  const times = { read_timeout: time, read_header_timeout: time, write_timeout: time, idle_timeout: time }
  const peers = await TestPeer.listed(2, {
    'cluster.dial_peer_timeout': time,
    api: { restapi: { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', ...times } },
  })
  await Promise.all(peers.map((peer) => peer.start()))
  for (const { running } of peers) await expect(running?.ready).resolves.toBeUndefined()
}, 30_000)

it('the migration guide names the unit setting that Node cannot run under, and our unit omits it', () => {
  const read = (path: string) => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8')
  expect(read('docs/operations/replacing-go.md')).toContain('MemoryDenyWriteExecute')
  expect(read('tools/release/ipfs-cluster.service')).not.toMatch(/^MemoryDenyWriteExecute/m)
})
