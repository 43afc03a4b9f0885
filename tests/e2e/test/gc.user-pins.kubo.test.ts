import type { Kubo } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import type { Peer } from '../src/peer.ts'
import { PeerWithKubo } from '../src/peer-with-kubo.ts'
import { pinnedEverywhere } from '../src/pins.ts'

let one: PeerWithKubo
let kubo: Kubo
let peer: Peer

beforeAll(async () => {
  one = await PeerWithKubo.start()
  ;({ kubo, peer } = one)
})
afterAll(() => one[Symbol.asyncDispose]())

/** Creates a file that is larger than one block, so that its root has children. */
const file = (name: string) => one.file(name, name.repeat(100_000))
const added = async (name: string, ...args: string[]) => kubo.ipfs('add', '--quieter', ...args, await file(name))
const recursivePins = async () => (await kubo.ipfs('pin', 'ls', '--type=recursive', '--quiet')).split('\n')

/**
 * Waits for all queued unpins by pinning and unpinning a marker CID. Unpins run in order, so once the marker is
 * unpinned, all earlier unpins are done.
 */
async function unpinsAreDone(): Promise<void> {
  const last = await added('last', '--pin=false')
  await peer.ctlOk('pin', 'add', last)
  await pinnedEverywhere(peer, last, [peer])
  expect(await recursivePins()).toContain(last)
  await peer.ctlOk('pin', 'rm', last)
  await within(20_000, [peer], async () => expect(await recursivePins()).not.toContain(last))
}

async function expectWhole(cid: string): Promise<void> {
  expect(await recursivePins()).toContain(cid)
  expect(await peer.ctlOk('ipfs', 'gc')).not.toContain('ERROR')
  // This fails if a block is missing.
  await kubo.ipfs('dag', 'stat', '--offline', '--progress=false', cid)
}

describe('a pin that a user created with `ipfs pin add`', () => {
  it('survives an abandoned cluster pin of the same CID', async () => {
    const cid = await added('given up', '--only-hash')
    await peer.ctlOk('pin', 'add', '--no-status', cid)
    await within(20_000, [peer], async () => expect(await peer.ctlOk('status', cid)).toContain('PINNING'))
    await peer.ctlOk('pin', 'rm', '--no-status', cid)
    await within(20_000, [peer], async () => expect(await peer.ctlOk('status', cid)).toContain('UNPINNED'))
    expect(await added('given up')).toBe(cid)
    await peer.ctlOk('recover')
    await unpinsAreDone()
    await expectWhole(cid)
  })

  it('stays recursive when the cluster pins the CID directly', async () => {
    const cid = await added('direct')
    await peer.ctlOk('pin', 'add', '--no-status', '--mode', 'direct', cid)
    for (let i = 0; i < 2; i++) {
      await within(20_000, [peer], async () => expect(await peer.ctlOk('status', cid)).toContain('PIN_ERROR'))
      expect(await peer.ctl('recover', '--wait', cid)).toMatchObject({
        code: 1,
        stdout: expect.stringContaining('PIN_ERROR'),
      })
    }
    await unpinsAreDone()
    await expectWhole(cid)
  })

  it('survives the cluster pinning and unpinning the CID, whichever pinned first', async () => {
    const first = await added('user first')
    const second = await added('cluster first', '--pin=false')
    for (const cid of [first, second]) {
      await peer.ctlOk('pin', 'add', cid)
      await pinnedEverywhere(peer, cid, [peer])
    }
    await kubo.ipfs('pin', 'add', second)
    for (const cid of [first, second]) await peer.ctlOk('pin', 'rm', cid)
    await unpinsAreDone()
    await expectWhole(first)
    await expectWhole(second)
  })

  it('is restored as a direct pin when the cluster unpins the CID', async () => {
    const cid = await added('direct first', '--pin=false')
    await kubo.ipfs('pin', 'add', '--recursive=false', '--name=notes', cid)
    await peer.ctlOk('pin', 'add', cid)
    await pinnedEverywhere(peer, cid, [peer])
    expect(await recursivePins()).toContain(cid)
    await peer.ctlOk('pin', 'rm', cid)
    await within(20_000, [peer], async () => {
      expect(await kubo.ipfs('pin', 'ls', '--names', '--type=direct')).toBe(`${cid} direct notes`)
    })
  })
})

it('content added after its pin was requested is pinned immediately', async () => {
  const cid = await added('comes later', '--only-hash')
  await peer.ctlOk('pin', 'add', '--no-status', cid)
  await within(20_000, [peer], async () => expect(await peer.ctlOk('status', cid)).toContain('PINNING'))
  expect((await peer.ctlOk('add', '--quieter', await file('comes later'))).trim()).toBe(cid)
  await within(20_000, [peer], async () => expect(await peer.ctlOk('status', cid)).toContain('PINNED'))
})
