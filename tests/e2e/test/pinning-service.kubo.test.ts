import { Kubo } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import type { Peer } from '../src/peer.ts'
import { PeerWithKubo } from '../src/peer-with-kubo.ts'

/** Tests `ipfs pin remote` from a separate Kubo, as a user of the pinning service would run it. */
let one: PeerWithKubo
let behind: Kubo
let user: Kubo
let peer: Peer

beforeAll(async () => {
  one = await PeerWithKubo.start({ 'api.pinsvcapi.basic_auth_credentials': { alice: 'secret' } })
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
