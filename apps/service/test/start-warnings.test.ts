import { describe, expect, it } from 'vitest'
import { modeWarnings, startWarnings } from '../src/daemon/start-warnings.ts'
import { changed, goldenFile, read } from './config/golden-file.ts'

const [A, B, C, D] = [
  '12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW',
  '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN',
  '12D3KooWNJUBeZDs1D3bymopUWr5P837kPRLUSpJkoJ2qJ8exYNe',
  '12D3KooWGXbQDTi3ukuHn8yeXZu6sux2WK4AEbhv6Tn1XBjQYWJX',
] as const
const bare = { container: false, ephemeral: false, ips: ['192.0.2.1'] }
const withPeerset = (...peers: readonly string[]) =>
  startWarnings(read(changed({ 'consensus.raft.init_peerset': peers })), A, bare).map(({ text }) => text)

it.each([
  ['crdt', ['IPFS_CLUSTER_CONSENSUS is crdt, but this peer was initialized with raft, and keeps using it']],
  ['raft', []],
  ['', []],
])('a raft peer warns if IPFS_CLUSTER_CONSENSUS names another mode: "%s"', (mode, texts) => {
  expect(modeWarnings(read(goldenFile()), { IPFS_CLUSTER_CONSENSUS: mode }).map(({ text }) => text)).toEqual(texts)
})

describe('init_peerset', () => {
  it('of three peers including this one is fine', () => {
    expect(withPeerset(A, B, C)).toEqual([])
    expect(withPeerset()).toEqual([])
  })

  it('of two peers tolerates no failure', () => {
    expect(withPeerset(A, B)).toEqual(['2 voters tolerate 0 failures: nothing can be pinned while either is down'])
  })

  it('of four peers gains nothing over three', () => {
    expect(withPeerset(A, B, C, D)).toEqual(['4 voters tolerate 1 failures, the same number as 3 voters'])
  })

  it('causes a warning if it omits this peer or has a duplicate', () => {
    expect(withPeerset(B, C)).toEqual([`init_peerset does not list this peer (${A}), which will be a voter anyway`])
    expect(withPeerset(A, B, B, C)).toEqual([`init_peerset lists ${B} more than once`])
  })
})

it('warns if other machines cannot reach this one, unless an announce address is set', () => {
  const warningsOf = (changes: Parameters<typeof changed>[0], ips: readonly string[]) =>
    startWarnings(read(changed(changes)), A, { ...bare, ips }).map(({ text }) => text)
  const [text, ...more] = warningsOf({}, [])
  expect(more).toEqual([])
  expect(text).toContain('other machines cannot reach this peer: it listens on /ip4/0.0.0.0/tcp/9096')
  expect(warningsOf({}, ['3fff::1'])).toEqual([text])
  expect(warningsOf({ 'cluster.listen_multiaddress': ['/ip6/::/tcp/9096'] }, ['3fff::1'])).toEqual([])
  expect(warningsOf({ 'cluster.announce_multiaddress': '/dns4/a.example/tcp/9096' }, [])).toEqual([])
})

describe('in a container', () => {
  const texts = (file: ReturnType<typeof goldenFile>, ephemeral = false) =>
    startWarnings(read(file), A, { ...bare, container: true, ephemeral }).map(({ text }) => text)

  it('warns about an API or an IPFS address on loopback', () => {
    expect(texts(goldenFile())).toEqual([
      'api.restapi listens on /ip4/127.0.0.1/tcp/9094, which is unreachable from outside this container',
      'ipfshttp.node_multiaddress is /ip4/127.0.0.1/tcp/5001, which is this container itself',
    ])
  })

  it('accepts IPFS on loopback in a pod, where Kubo runs beside the peer', () => {
    const warnings = startWarnings(read(goldenFile()), A, { ...bare, container: true, pod: true })
    expect(warnings.map(({ text }) => text)).toEqual([expect.stringContaining('api.restapi listens on')])
  })

  it('never advises exposing the API without credentials', () => {
    const [warning] = startWarnings(read(goldenFile()), A, { ...bare, container: true })
    expect(warning?.fix).toContain(' and CLUSTER_RESTAPI_BASICAUTHCREDENTIALS=')
  })

  it('non-loopback addresses are fine', () => {
    const file = changed({
      'api.restapi.basic_auth_credentials': { admin: 'secret' },
      'api.restapi.http_listen_multiaddress': '/ip4/0.0.0.0/tcp/9094',
      'ipfs_connector.ipfshttp.node_multiaddress': '/dns4/ipfs/tcp/5001',
    })
    expect(texts(file)).toEqual([])
  })

  it('warns that the identity is lost without a volume', () => {
    const file = changed({ api: {}, ipfs_connector: { embedded: {} } })
    expect(texts(file, true)).toEqual([
      'the configuration directory is not on a volume: identity and state will be lost when this container is removed',
    ])
  })
})
