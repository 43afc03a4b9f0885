import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { loadConfig } from '../../src/config/load.ts'
import type { Json } from '../../src/config/walk.ts'
import { changed, goldenFile, problemsOf, read } from './golden-file.ts'

/** Each row has a key, the value to set (undefined removes the key), and the one problem that must be reported. */
const ROWS: ReadonlyArray<readonly [string, Json | undefined, string]> = [
  ['cluster', undefined, 'cluster: is missing'],
  ['cluster.listen_multiaddress', undefined, 'cluster.listen_multiaddress: is missing'],
  ['cluster.listen_multiaddress', '', 'cluster.listen_multiaddress "": is undefined'],
  [
    'cluster.listen_multiaddress',
    ['/ip4/0.0.0.0/tcp/1', 'foo'],
    'cluster.listen_multiaddress[1] "foo": invalid multiaddress',
  ],
  [
    'cluster.announce_multiaddress',
    ['/ip4/bad/tcp/1'],
    'cluster.announce_multiaddress[0] "/ip4/bad/tcp/1": invalid multiaddress',
  ],
  ['cluster.secret', '1122', 'cluster.secret: input secret is 2 bytes, cluster secret should be 32'],
  ['cluster.secret', 'zz', 'cluster.secret: input secret has a non-hexadecimal character at position 1'],
  [
    'cluster.peername',
    '\u001b[32mme\u001b[0m',
    'cluster.peername "\\u001b[32mme\\u001b[0m": contains a control character',
  ],
  [
    'api.restapi.http_log_file',
    'C:\temp\new.log',
    'api.restapi.http_log_file "C:\\temp\\new.log": contains a control character. If you meant a backslash, double it',
  ],
  ['api.restapi.http_listen_multiaddress', '0.0.0.0:9094', 'must start with /: write it as /ip4/0.0.0.0/tcp/9094'],
  ['api.restapi.http_listen_multiaddress', 'http://[::1]:9094/', 'must start with /: write it as /ip6/::1/tcp/9094'],
  ['api.restapi.http_listen_multiaddress', '/ip4/0.0.0.0/9094', 'write it as /ip4/0.0.0.0/tcp/9094'],
  ['api.restapi.http_listen_multiaddress', '/dns4/localhost:9094', 'write it as /dns4/localhost/tcp/9094'],
  ['api.restapi.http_listen_multiaddress', '/ip4/0.0.0.0', 'expected /ip4, /ip6 or /dns followed by /tcp, or /unix'],
  ['api.restapi.http_listen_multiaddress', '/ip4/0.0.0.0/udp/9094', 'expected /ip4, /ip6 or /dns followed by /tcp'],
  ['api.restapi.cors_allowed_methods', ['GET', 'POST.'], 'cors_allowed_methods[1] "POST.": must be an HTTP method'],
  ['ipfs_connector.ipfshttp.node_multiaddress', '/ip4/ipfs/tcp/5001', 'write it as /dns4/ipfs/tcp/5001'],
  [
    'cluster.listen_multiaddress',
    ['/ip4/0.0.0.0/udp/9096/quic', '/ip4/0.0.0.0'],
    'has no TCP address that other peers can reach: add one such as /ip4/0.0.0.0/tcp/9096',
  ],
  ['cluster.secret', 5, 'cluster.secret: expected a string, not a number'],
  ['cluster.monitor_ping_interval', 'abc', 'cluster.monitor_ping_interval "abc": invalid duration'],
  ['cluster.monitor_ping_interval', '-1s', 'cluster.monitor_ping_interval "-1s": must not be negative'],
  ['cluster.monitor_ping_interval', '0s', 'cluster.monitor_ping_interval "0s": must be longer than 0s'],
  ['cluster.monitor_ping_interval', 15, 'cluster.monitor_ping_interval 15: expected a string, not a number'],
  ['cluster.replication_factor_min', 3, 'cluster.replication_factor_min 3: and replication_factor_max must be -1'],
  ['cluster.replication_factor_max', -2, 'cluster.replication_factor_max -2: is invalid'],
  [
    'cluster.connection_manager',
    { high_water: 10, grace_period: '1s' },
    'cluster.connection_manager.low_water: is missing',
  ],
  ['cluster.peer_addresses', ['foo'], 'cluster.peer_addresses[0] "foo": invalid multiaddress'],
  ['cluster.leave_on_shutdown', 'yes', 'cluster.leave_on_shutdown "yes": expected a boolean, not a string'],
  [
    'cluster.replication_factr_min',
    2,
    'cluster.replication_factr_min: unknown key (did you mean "replication_factor_min"?)',
  ],
  ['cluster.bootstraps', [], 'cluster.bootstraps: unknown key'],
  ['claster', {}, 'claster: unknown key (did you mean "cluster"?)'],
  ['consensus', undefined, 'consensus has neither raft nor crdt: could not determine the consensus component'],
  [
    'consensus.crdt',
    {},
    'consensus has raft and crdt: could not determine the consensus component. Unlike in Go, `init` defaults to raft: set up a new crdt peer with `init --consensus crdt`',
  ],
  ['consensus', { crdt: { trusted_peers: ['bogus'] } }, 'consensus.crdt.trusted_peers[0] "bogus"'],
  ['consensus.raft.init_peerset', ['bogus'], 'consensus.raft.init_peerset[0] "bogus": is neither a peer id'],
  ['consensus.raft.heartbeat_timeout', 'abc', 'consensus.raft.heartbeat_timeout "abc": invalid duration'],
  ['consensus.raft.snapshot_interval', '1us', 'consensus.raft.snapshot_interval "1us": is too low'],
  [
    'consensus.raft.wait_for_leader_timeout',
    '-1s',
    'consensus.raft.wait_for_leader_timeout "-1s": must not be negative',
  ],
  ['consensus.raft.backups_rotate', 0, 'consensus.raft.backups_rotate 0: should be larger than 0'],
  ['consensus.raft.commit_retries', -1, 'consensus.raft.commit_retries -1: must not be negative'],
  ['consensus.raft.leader_lease_timeout', '2s', 'consensus.raft.leader_lease_timeout "2s": must not be longer'],
  ['consensus.raft.max_append_entries', 2000, 'consensus.raft.max_append_entries 2000: must be at most 1024'],
  ['consensus.raft.max_append_entries', 1.5, 'consensus.raft.max_append_entries 1.5: expected an integer'],
  ['api.restapi.read_timeout', 'abc', 'api.restapi.read_timeout "abc": invalid duration'],
  ['api.restapi.max_header_bytes', 100, 'api.restapi.max_header_bytes 100: must be not less than 4096'],
  ['api.restapi.basic_auth_credentials', {}, 'api.restapi.basic_auth_credentials: should be null or have at least one'],
  ['api.restapi.ssl_cert_file', 'c.pem', 'api.restapi.ssl_key_file: is missing'],
  ['api.restapi.headers', { a: 'b' }, 'api.restapi.headers.a: expected a list, not a string'],
  ['api.restapi.headers', { 'X One': ['a'] }, 'api.restapi.headers: must have valid header names, such as X-Name'],
  [
    'api.pinsvcapi.headers',
    { 'X-One': ['5 €'] },
    'api.pinsvcapi.headers: must have valid header names, such as X-Name',
  ],
  ['api.restapi', [], 'api.restapi []: expected an object, not a list'],
  ['api.ipfsproxy.node_multiaddress', 'foo', 'api.ipfsproxy.node_multiaddress "foo": invalid multiaddress'],
  ['ipfs_connector.ipfshttp.node_multiaddress', undefined, 'ipfs_connector.ipfshttp.node_multiaddress: is missing'],
  ['ipfs_connector.embedded', {}, 'ipfs_connector: has both ipfshttp and embedded'],
  ['monitor.pubsubmon.check_interval', undefined, 'monitor.pubsubmon.check_interval: is missing'],
  ['informer', undefined, 'informer: has no section: no informers are passed'],
  ['informer.disk.metric_ttl', undefined, 'informer.disk.metric_ttl: is missing'],
  ['informer.disk.metric_type', 'x', 'informer.disk.metric_type "x": expected one of'],
  ['informer.tags.tags', { a: 5 }, 'informer.tags.tags.a 5: expected a string, not a number'],
  [
    'observations.metrics.prometheus_endpoint',
    'x',
    'observations.metrics.prometheus_endpoint "x": invalid multiaddress',
  ],
]

describe('an invalid service.json', () => {
  it.each(ROWS)('with %s = %j is rejected with the path, value and cause', (path, value, text) => {
    const problems = problemsOf(changed({ [path]: value }))
    expect(problems.join('\n')).toContain(text)
    expect(problems).toHaveLength(1)
  })

  it('has all its problems reported together', () => {
    const file = changed({ 'cluster.secret': 'x', 'consensus.raft.init_peerset': ['a', 'b'], 'api.restapy': {} })
    expect(problemsOf(file, { CLUSTER_PUBSUB_DFACTOR: 'x' })).toHaveLength(5)
  })

  it('never shows a secret', () => {
    const file = changed({
      'cluster.secret': 'deadbeef',
      'api.restapi.basic_auth_credentials': { user: 5, 'bob:hunter2': null },
      'api.restapi.headers': { 'Authorization: Bearer hunter2': '' },
      'observations.tracing.otlp_endpoint': '127.0.0.1:4318/?token=hunter2',
      'api.restapi.private_key': 7,
    })
    const text = problemsOf(file, { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'user=hunter2' }).join('\n')
    expect(text).not.toMatch(/deadbeef|hunter2|: 5|: 7/)
  })
})

describe('a file that is not valid JSON', () => {
  const refusal = async (text: string | Uint8Array): Promise<string> => {
    const folder = mkdtempSync(join(tmpdir(), 'config-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    writeFileSync(join(folder, 'service.json'), text)
    const thrown = await loadConfig({ folder, env: {}, logger: new MemoryLogger() }).catch((err: unknown) => err)
    return String(thrown).replace(folder, '')
  }

  it.each([
    ['{"cluster":', 'line 1, column 12'],
    ['{\n  "cluster": {,\n', 'line 2, column 15'],
    ['{\n  "secret": "abc"\n  "x": 1 }', 'line 3, column 3'],
    ['', 'line 1, column 1'],
    ['{\n  "leave": True,\n  "secret": "abc"\n}\n', 'line 2, column 12'],
    ['{\n  "leave": tru,\n  "secret": "abc"\n}\n', 'line 2, column 12'],
  ])('%j is rejected with the line and column', async (text, place) => {
    const message = await refusal(text)
    expect(message).toContain(`(${place})`)
    expect(message).toContain('/service.json: invalid JSON')
    expect(message).not.toContain('abc')
  })

  it.each([
    ['{\n  // a remark\n  "secret": "abc"\n}\n', 'invalid comment token (line 2, column 3)'],
    ['{\n  "secret": "abc",\n}\n', 'a trailing comma before the bracket (line 3, column 1)'],
    ['{\n  "peers": ["abc" ,]\n}\n', 'a trailing comma before the bracket (line 2, column 20)'],
    ['{\n  “secret”: "abc"\n}\n', 'invalid symbol (line 2, column 3)'],
    ['{\n  "http_log_file": "C:\\logs"\n}\n', 'invalid escape character (line 2, column 20)'],
    ['{\n\u00a0 "secret": "abc"\n}\n', 'invalid symbol (line 2, column 1)'],
  ])('%j is rejected with an explanation of the syntax error', async (text, why) => {
    expect(await refusal(text)).toBe(`ClusterError: /service.json: invalid JSON: ${why}`)
  })

  it('is rejected if it uses a legacy encoding', async () => {
    const text = JSON.stringify(changed({ 'cluster.peername': 'Zürich' }), undefined, 2)
    expect(await refusal(Buffer.from(text, 'latin1'))).toContain('line 3: the text is not UTF-8')
  })

  it('is rejected if it is JSON but not an object', async () => {
    expect(await refusal('[]')).toContain('not a JSON object')
  })

  it('suggests a fix if it is missing', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'config-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    await expect(loadConfig({ folder, env: {}, logger: new MemoryLogger() })).rejects.toMatchObject({
      code: 'CONFIG_MISSING',
      message: `open ${join(folder, 'service.json')}: no such file or directory`,
      fix: expect.stringMatching(/--config.*init/),
    })
  })
})

it('warns about a duplicate key and names the line that is used', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'config-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const text = JSON.stringify(goldenFile(), undefined, 2)
  const warningsOf = async (content: string) => {
    writeFileSync(join(folder, 'service.json'), content)
    return (await loadConfig({ folder, env: {}, logger: new MemoryLogger() })).warnings.map((warning) => warning.text)
  }
  expect(await warningsOf(text)).toEqual([])
  expect(await warningsOf(text.replace('"cluster": {', '"cluster": {\n"secret": "\\"}",'))).toEqual([
    '"secret" appears more than once: the value on line 5 is used',
  ])
})

it.each(['utf8', 'utf16le'] as const)('a file is read with a byte-order mark: %s', async (encoding) => {
  const folder = mkdtempSync(join(tmpdir(), 'config-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const text = JSON.stringify(changed({ 'cluster.peername': 'Zürich' }), undefined, 2).replaceAll('\n', '\r\n')
  writeFileSync(join(folder, 'service.json'), `\ufeff${text}`, encoding)
  const { config } = await loadConfig({ folder, env: {}, logger: new MemoryLogger() })
  expect(config.cluster.peername).toBe('Zürich')
})

it('tags are normalized', () => {
  const tags = (group: string) => read(changed({ 'informer.tags.tags': { group } })).informer.tags?.tags
  expect(tags('Ko\u0308ln')).toEqual(tags('K\u00f6ln'))
})

it('the peer name is normalized', () => {
  const config = read(changed({ 'cluster.peername': ' Zu\u0308rich\u00a01 ' }))
  expect(config.cluster.peername).toBe('Zürich 1')
})

it('detects a misspelled key in every section', () => {
  for (const [group, sections] of Object.entries(goldenFile())) {
    for (const section of group === 'cluster' ? [''] : Object.keys(sections as object)) {
      const path = [group, section, 'no_such_key'].filter((part) => part !== '').join('.')
      expect(problemsOf(changed({ [path]: 1 }))).toEqual([expect.stringContaining(`${path}: unknown key`)])
    }
  }
})
