import { createClient } from '@cluster/rest-api/client'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'

const DOMAIN = 'docs.example'
const FOLLOW = 'pin set docs /ipns/docs.example --follow --keep 3'

const ctl = ({ restUrl }: Peer, line: string) =>
  runCommand(CTL, ['--host', restUrl, '--force-http', ...line.split(' ')])
const says = (text: string) => ({ code: 0, stderr: expect.stringContaining(`"docs" ${text} /ipns/${DOMAIN}`) })

it('a name follows a DNSLink under any leader, until it is set or removed', async () => {
  await using kubo = await FakeKubo.start()
  await using cluster = await TestCluster.create()
  const ipfs = { kubo: kubo.api }
  const peers = await cluster.addPeers(3, { ipfs })
  const [first] = peers
  if (!first) throw new Error('three peers')
  for (const peer of peers) peer.setup.env = { ...peer.setup.env, CLUSTER_IPNSFOLLOWINTERVAL: '200ms' }
  await cluster.startFixed()
  kubo.repo.names.set(DOMAIN, cidOf('first'))
  expect(await ctl(first, FOLLOW)).toMatchObject(says('follows'))

  const advance = (peer: Peer, cid: string) => {
    kubo.repo.names.set(DOMAIN, cid)
    return within(30_000, peers, async () => expect(await peer.ctlOk('pin', 'get', 'docs')).toContain(cid))
  }
  const { leader } = await createClient({ host: first.restUrl }).ready()
  const peer = peers.find(({ id }) => id !== leader) ?? first
  await advance(peer, cidOf('second'))
  expect(await peers.find(({ id }) => id === leader)?.stop()).toBe(0)
  await advance(peer, cidOf('third'))
  expect(await ctl(peer, 'pin versions docs')).toMatchObject(says('follows'))
  expect(await ctl(peer, 'pin set docs docs')).toMatchObject(says('no longer follows'))
  expect(await ctl(peer, FOLLOW)).toMatchObject(says('follows'))
  expect(await ctl(peer, 'pin rm docs --yes')).toMatchObject(says('no longer follows'))
})
