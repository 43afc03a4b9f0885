import { Kubo } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import type { Peer } from '../src/peer.ts'
import { PeerWithKubo } from '../src/peer-with-kubo.ts'

/** Tests `ipfs pin remote` from a separate Kubo, as a user of the pinning service would run it. */
let one: PeerWithKubo
let behind: Kubo
let user: Kubo
let peer: Peer

beforeAll(async () => {
  one = await PeerWithKubo.start(WITH_ADMIN)
  ;({ kubo: behind, peer } = one)
  user = await Kubo.start()
  const url = `http://127.0.0.1:${peer.setup.ports.pinsvc}`
  const authorization = `Basic ${Buffer.from('alice:secret').toString('base64')}`
  const answer = await fetch(`${url}/token`, { method: 'POST', headers: { authorization } })
  const { token } = JSON.parse(await answer.text())
  await user.ipfs('pin', 'remote', 'service', 'add', 'cluster', url, String(token))
})
afterAll(async () => {
  await one[Symbol.asyncDispose]()
  await user[Symbol.asyncDispose]()
})

const remote = (command: string, ...args: string[]) => user.ipfs('pin', 'remote', command, '--service=cluster', ...args)

describe('ipfs pin remote', () => {
  it('is rejected with a wrong token', async () => {
    const answer = await fetch(`http://127.0.0.1:${peer.setup.ports.pinsvc}/pins`)
    expect(answer.status).toBe(401)
    expect(peer.log).toContain(`PINSVCAPI (HTTP - authenticated): /ip4/127.0.0.1/tcp/${peer.setup.ports.pinsvc}`)
  })

  it('pins, lists and removes content that only the user has', async () => {
    const cid = await user.ipfs('add', '--quieter', '--pin=false', await one.file('mine'))
    await remote('add', '--name=mine', '--background', cid)
    // Connect the two Kubo nodes manually. The pinning service normally tells the user's node where to connect, but it
    // never advertises loopback addresses.
    for (const address of await behind.swarmAddresses()) await user.ipfs('swarm', 'connect', address)
    await within(20_000, [peer], async () => {
      expect(await remote('ls', '--name=mine')).toBe(`${cid}\tpinned\tmine`)
    })
    expect(await behind.ipfs('pin', 'ls', '--type=recursive', '--quiet')).toContain(cid)
    await remote('rm', '--name=mine')
    expect(await remote('ls', '--status=queued,pinning,pinned,failed')).toBe('')
  })

  it('lists more than one page of pins', async () => {
    const names = Array.from({ length: 25 }, (_, i) => `pin ${i}`)
    for (const name of names) {
      await remote('add', `--name=${name}`, '--background', await behind.ipfs('add', '--quieter', await one.file(name)))
    }
    await within(20_000, [peer], async () => {
      const listed = (await remote('ls')).split('\n').map((line) => line.split('\t')[2])
      expect(listed.sort()).toEqual([...names].sort())
    })
  })
})

describe('with an access token', () => {
  const tokens = new Map<string, string>()
  const remoteOf = (account: string, command: string, ...args: string[]) =>
    user.ipfs('pin', 'remote', command, `--service=${account}`, ...args)

  beforeAll(async () => {
    for (const account of ['acme', 'other']) {
      const token = await newAccount(peer, account)
      tokens.set(account, token)
      await user.ipfs('pin', 'remote', 'service', 'add', account, `http://127.0.0.1:${peer.setup.ports.pinsvc}`, token)
    }
  })

  it('ipfs pin remote gives each account its own pin of a CID', async () => {
    const cid = await behind.ipfs('add', '--quieter', '--pin=false', await one.file('shared'))
    for (const account of tokens.keys()) await remoteOf(account, 'add', `--name=of ${account}`, cid)
    expect(await remoteOf('acme', 'ls')).toBe(`${cid}\tpinned\tof acme`)
    await remoteOf('acme', 'rm', `--cid=${cid}`)
    expect([await remoteOf('acme', 'ls'), await remoteOf('other', 'ls')]).toEqual(['', `${cid}\tpinned\tof other`])
    expect(await behind.ipfs('pin', 'ls', '--type=recursive', '--quiet')).toContain(cid)
    await adminOf(peer).setQuota('other', { pins: 1 })
    await expect(remoteOf('other', 'add', cid)).rejects.toThrow(/INSUFFICIENT_FUNDS.*the limit for pins is 1/)
  })

  it('the proxy adds, lists, reads and unpins, and forwards only for an administrator', async () => {
    const proxy = (...args: string[]) => user.ipfs('--api', `/ip4/127.0.0.1/tcp/${peer.setup.ports.proxy}`, ...args)
    const acme = (...args: string[]) => proxy(`--api-auth=bearer:${tokens.get('acme')}`, ...args)
    const cid = await acme('add', '--quieter', await one.file('through the proxy'))
    expect(await acme('pin', 'ls', '--quiet')).toBe(cid)
    expect(await acme('cat', cid)).toBe('through the proxy')
    await expect(acme('block', 'stat', cid)).rejects.toThrow('lacks the scope "admin"')
    await expect(proxy('pin', 'ls')).rejects.toThrow('unauthorized')
    expect(await proxy('--api-auth=basic:alice:secret', 'cat', cid)).toBe('through the proxy')
    await acme('pin', 'rm', cid)
    expect(await acme('pin', 'ls', '--quiet')).toBe('')
    expect(await acme('pin', 'add', cid)).toBe(`pinned ${cid} recursively`)
  })
})
