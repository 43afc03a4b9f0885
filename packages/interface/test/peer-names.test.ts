import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { findPeer, hasPeerIdForm, isClusterError, type NamedPeer } from '../src/index.ts'

const A = '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m'
const B = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
const C = '12D3KooWPwrYNjHRyGCwjCYdNQBrxULAZxCcrAgDE2VJZxnPcVbP'

const peer = (id: string, peername: string | undefined, isRemoved = false): NamedPeer => ({ id, peername, isRemoved })
const PEERS = [peer(A, 'garage'), peer(B, 'attic'), peer(C, '')]

it.each([
  ['garage', A],
  ['12D3KooWFj', A],
  ['12D3KooWPwrYNjH', C],
])('finds the peer %s', (text, id) => {
  expect(findPeer(text, PEERS).id).toBe(id)
})

it.each([
  ['a shared prefix', '12D3KooWPw', PEERS, `${B} ("attic"), ${C} ("")`],
  ['a shared name', 'pi', [peer(A, 'pi'), peer(B, 'pi')], `${A} ("pi"), ${B} ("pi")`],
  ["a name that starts another peer's ID", '12D3KooWFj', [peer(A, 'a'), peer(B, '12D3KooWFj')], `${A} ("a")`],
  ["any name while a member's is unknown", 'pi', [peer(A, 'pi'), peer(B, undefined)], `${B} (name unknown)`],
])('refuses %s, with the candidates', (_, text, peers, candidates) => {
  expect(() => findPeer(text, peers)).toThrow(
    expect.objectContaining({ code: 'PEER_AMBIGUOUS', message: expect.stringContaining(candidates) }),
  )
})

it.each(['', 'Garage', 'gar', ' garage'])('refuses %j, and says where the names are', (text) => {
  expect(() => findPeer(text, PEERS)).toThrow('`ipfs-cluster-ctl peers ls` lists the peers')
})

it('refuses a short prefix even if it is unique, and takes a short name that looks like one', () => {
  expect(() => findPeer('12D3KooWF', PEERS)).toThrow(`A prefix needs 10 characters or more: ${A} ("garage")`)
  expect(findPeer('1', [peer(A, '0'), peer(B, '1')]).id).toBe(B)
})

it('finds a member whose name is unknown by a prefix, and suggests it for an unknown name', () => {
  const peers = [peer(A, 'pi'), peer(B, undefined), peer(C, undefined)]
  expect(findPeer('12D3KooWPwrYNj7', peers).id).toBe(B)
  expect(() => findPeer('garage', peers)).toThrow(`It may be ${B} (name unknown), ${C}`)
})

it('never takes a repeated removal for that of a successor with the same name', () => {
  const removed = peer(A, 'garage', true)
  expect(findPeer('garage', [removed], { isRemoval: true })).toBe(removed)
  const peers = [removed, peer(B, 'garage')]
  expect(() => findPeer('garage', peers, { isRemoval: true })).toThrow(`${A} ("garage", removed)`)
  expect(findPeer('garage', peers).id).toBe(B)
  // The successor itself has never had a ping from the dead peer.
  const unnamed = [{ ...removed, peername: undefined }, peer(B, 'garage')]
  expect(() => findPeer('garage', unnamed, { isRemoval: true })).toThrow(`${A} (name unknown, removed)`)
})

it('escapes and bounds the candidates', () => {
  const peers = Array.from({ length: 50 }, (_, i) => peer(`${A}${i}`, `\u009b\u001b${'x'.repeat(500)}`))
  expect(() => findPeer('12D3KooWFj', peers)).toThrow(/^[ -~]{100,2000}, 40 more\. Use the ID of one$/)
})

it('takes no truncated ID for a full one', () => {
  expect(hasPeerIdForm(A)).toBe(true)
  for (let length = 0; length < A.length; length++) expect(hasPeerIdForm(A.slice(0, length))).toBe(false)
})

it('returns a peer only if no other one matches', async () => {
  const word = fc.oneof(fc.string(), fc.constantFrom('a', 'b', '12D3KooWFj', '12D3KooWPw', '12D3KooWPwrYNjH'))
  await fc.assert(
    fc.property(word, fc.array(word, { minLength: 3, maxLength: 3 }), (text, names) => {
      const peers = [A, B, C].map((id, i) => peer(id, names[i]))
      const matching = peers.filter(({ id, peername }) => peername === text || (text.length > 9 && id.startsWith(text)))
      const isUnique = text !== '' && matching.length === 1
      if (isUnique) expect(findPeer(text, peers)).toBe(matching[0])
      else expect(() => findPeer(text, peers)).toThrow(expect.toSatisfy((err) => isClusterError(err)))
    }),
  )
})
