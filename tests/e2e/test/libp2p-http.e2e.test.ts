import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { untilAllocatable } from '../src/uploads.ts'

/** A key used only by this test. */
const API_HOST = {
  id: '12D3KooWMEKNFBjmHtd1c7ZNXgperUj8ArEMJFyJ2BuDkqM6UMJ1',
  privateKey: 'CAESQAnm8V9MQqfTJi1IzjOE1NHTLvJX4lrdyNDT8J75eEa3qZNT5JDN5prU+byN9z6febyQW6q89THF1LVDbRQnwjI=',
}

let cluster: TestCluster
let peer: Peer

beforeAll(async () => {
  cluster = await TestCluster.create()
  peer = await cluster.addPeer()
  peer.start()
  await peer.ready()
})
afterAll(() => cluster[Symbol.asyncDispose]())

const ctl = (host: string, ...args: string[]) => runCommand(CTL, ['--timeout', '5', '--host', host, ...args])

describe('the REST API over libp2p', () => {
  it("listens on the peer's libp2p host", () => {
    expect(peer.log).toContain(`RESTAPI (libp2p-http): ENABLED. Listening on: ${peer.address}\n`)
  })

  it('serves a ctl that has the secret', async () => {
    const { code, stdout, stderr } = await ctl(peer.address, '--secret', cluster.secret, '--enc=json', 'id')
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
    expect(JSON.parse(stdout)).toMatchObject({ id: peer.id, peername: peer.name })
    const cid = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
    expect(await ctl(peer.address, '--secret', cluster.secret, 'pin', 'add', '--no-status', cid)).toMatchObject({
      code: 0,
    })
    expect((await ctl(peer.address, '--secret', cluster.secret, 'pin', 'ls')).stdout).toContain(cid)
  })

  it('serves a ctl that reads the secret from its environment, hidden from other users', async () => {
    const args = ['--timeout', '5', '--host', peer.address, 'id']
    const { code, stdout } = await runCommand(CTL, args, { env: { CLUSTER_SECRET: `"${cluster.secret}"\n` } })
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining(peer.id) })
  })

  it('is unreachable without the secret', async () => {
    const { code, stdout } = await ctl(peer.address, 'id')
    expect(code).toBe(1)
    expect(stdout).toContain('Code: 0')
    expect(stdout).toContain('set CLUSTER_SECRET')
  })

  it('no longer takes the secret for credentials after a peer with backups was removed', async () => {
    await using own = await TestCluster.create()
    const [first, removed] = await own.addPeers(2)
    if (!first || !removed) throw new RangeError('two peers')
    await own.startFixed()
    await untilAllocatable([first], 2)
    const folder = join(own.folder, 'documents')
    await mkdir(folder)
    await writeFile(join(folder, 'diary'), 'diary')
    await first.ctlOk('save', folder)
    const list = () => ctl(first.address, '--secret', own.secret, 'pin', 'ls')
    expect((await list()).stdout).toContain('documents')
    await first.ctlOk('peers', 'rm', '--allow-one-copy', removed.id)
    expect((await list()).stdout).toContain('which a removed peer knows too')
    expect(await first.ctlOk('pin', 'ls')).toContain('documents')
  })

  it('can use a separate host, open to anyone with credentials', async () => {
    const other = await cluster.addPeer()
    await other.configure({
      'api.restapi.libp2p_listen_multiaddress': ['/ip4/127.0.0.1/tcp/0'],
      'api.restapi.id': API_HOST.id,
      'api.restapi.private_key': API_HOST.privateKey,
      'api.restapi.basic_auth_credentials': { user: 'word' },
    })
    other.start()
    const live = async () => expect((await fetch(`${other.restUrl}/health/live`)).status).toBe(204)
    await within(20_000, [other], live)
    const [address = ''] = /\/ip4\/127\.0\.0\.1\/tcp\/\d+\/p2p\/12D3KooWMEK\w+/.exec(other.log) ?? []
    expect((await ctl(address, 'id')).stdout).toContain('Code: 401')
    const { code, stdout } = await ctl(address, '--basic-auth', 'user:word', '--enc=json', 'id')
    expect(code).toBe(0)
    expect(JSON.parse(stdout).id).toBe(other.id)
    expect((await ctl(other.address, '--secret', cluster.secret, 'id')).code).toBe(1)
  })
})
