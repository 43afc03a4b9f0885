import { expect, it } from 'vitest'
import { defaultFolder } from '../src/commands/base-command.ts'
import { initFile, serviceSchema } from '../src/config/schema.ts'
import type { JsonObject } from '../src/config/walk.ts'
import { daemonCommand, joinAdvice, type MachineInfo, storageAdvice } from '../src/init/advice.ts'
import { nodeOfJoiner } from '../src/init/node-kind.ts'
import { decodeMessage, joinReply } from '../src/invitations/messages.ts'
import { changed, read } from './config/golden-file.ts'

const ID = '12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW'
const adviceFor = (keys: JsonObject, place: Partial<MachineInfo> = {}): string => {
  const machine = { ips: ['192.0.2.1', '3fff::1'], isContainer: false, ...place }
  return joinAdvice(ID, read(changed(keys)), defaultFolder(), machine).join('\n')
}
const CRDT = { consensus: { crdt: { cluster_name: 'a', trusted_peers: ['*'] } } }

it('a raft peer is told to start, to invite, and to join with the token', () => {
  expect(adviceFor({}).match(/ipfs-cluster-(service|ctl) .*/g)).toEqual([
    'ipfs-cluster-service daemon',
    'ipfs-cluster-ctl peers invite',
    'ipfs-cluster-service daemon --join <token>',
  ])
  expect(adviceFor({}, { isContainer: true })).toContain('add --address')
})

it('the commands have the flags that reach this peer, but no password', () => {
  expect(daemonCommand("/a b/it's")).toBe(`ipfs-cluster-service --config '/a b/it'\\''s' daemon`)
  expect(
    adviceFor({
      'api.restapi.http_listen_multiaddress': '/ip4/0.0.0.0/tcp/7',
      'api.restapi.basic_auth_credentials': { alice: 'secret' },
    }),
  ).toContain('ipfs-cluster-ctl --host /ip4/127.0.0.1/tcp/7 --basic-auth <user>:<password> --force-http peers invite')
})

it('a peer that cannot invite gives an address that other machines can reach', () => {
  const end = (address: string) => `daemon --bootstrap ${address}/tcp/9096/p2p/${ID}`
  const everywhere = { 'cluster.listen_multiaddress': ['/ip4/0.0.0.0/tcp/9096', '/ip6/::/tcp/9096'] }
  expect(adviceFor({ ...everywhere, 'cluster.secret': '' })).toContain(end('/ip4/192.0.2.1'))
  expect(adviceFor({ ...CRDT, ...everywhere })).toContain(end('/ip4/192.0.2.1'))
  expect(adviceFor({ ...CRDT, ...everywhere }, { ips: ['3fff::1'] })).toContain(end('/ip6/3fff::1'))
  expect(adviceFor({ ...CRDT, 'cluster.listen_multiaddress': '/ip6/::/tcp/9096' })).toContain(end('/ip6/3fff::1'))
  const announced = { ...CRDT, 'cluster.announce_multiaddress': '/dns4/a.example/tcp/9096' }
  expect(adviceFor(announced, { isContainer: true })).toContain(
    `start that peer with: ipfs-cluster-service ${end('/dns4/a.example')}`,
  )
  expect(adviceFor(CRDT, { isContainer: true })).toContain('if the port is published')
})

it('only an embedded node has a storage limit to report', () => {
  const advice = (embedded: JsonObject) =>
    storageAdvice(read(changed({ ipfs_connector: { embedded } })), '/conf').join()
  expect(advice({})).toMatch(/at most 10 GB.* ipfs_connector.embedded.storage_max in \/conf\/service.json/)
  expect(storageAdvice(serviceSchema.parse(initFile('embedded')), '/conf').join()).toContain('may fill its disk')
  expect(advice({ storage_max: '500MB' })).toContain('at most 0.5 GB')
  expect(storageAdvice(read(changed({})), '/conf').join()).not.toContain('storage_max')
})

it.each([
  ['public', {}],
  ['private', { 'ipfs_connector.ipfshttp.private_swarm': true }],
  ['private', { ipfs_connector: { embedded: { network: 'fetching' } } }],
  ['public', { ipfs_connector: { embedded: { network: 'public' } } }],
])('says that the cluster is %s with %j', (kind, settings) => {
  expect(storageAdvice(read(changed(settings)), '/conf').at(-1)).toContain(`this is a ${kind} cluster`)
})

const KUBO = { CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/dns4/kubo/tcp/5001' }
const EMBEDDED = { CLUSTER_EMBEDDED_STORAGEMAX: '1TB' }

it.each([
  [undefined, {}, 'embedded', 'embedded', 'like the inviting peer'],
  [undefined, {}, 'kubo', 'kubo', '--force --ipfs embedded'],
  [undefined, {}, undefined, 'kubo', 'does not say what it uses'],
  ['kubo', EMBEDDED, 'embedded', 'kubo', 'Kubo daemon'],
  ['embedded', KUBO, 'kubo', 'embedded', 'embedded IPFS node'],
  [undefined, KUBO, 'embedded', 'kubo', 'CLUSTER_IPFSHTTP_NODEMULTIADDRESS is set'],
  [undefined, EMBEDDED, 'kubo', 'embedded', 'CLUSTER_EMBEDDED_STORAGEMAX is set'],
  [undefined, { ...KUBO, ...EMBEDDED }, 'embedded', 'embedded', 'like the inviting peer'],
] as const)(
  'with --ipfs %s, the environment %j and an inviter with %s, a peer uses %s',
  (flag, env, ipfs, kind, why) => {
    expect(nodeOfJoiner(flag, env, { ipfs })).toEqual({ kind, notice: expect.stringContaining(why) })
  },
)

it.each([undefined, 'a later kind'])('an offer with the IPFS node %s is valid', (ipfs) => {
  const offer = { fingerprint: '', settings: {}, members: [], hasUsers: false }
  expect(decodeMessage(joinReply, Buffer.from(JSON.stringify({ offer: { ...offer, ipfs } })))).toEqual({ offer })
})
