import { describe, expect, test } from 'vitest'
import { initialVoters, initPeerOf } from '../../src/config/init-peerset.ts'
import { PEERS } from '../commands.ts'

describe('the initial voters', () => {
  test('are the listed peers plus this one, deduplicated and identical on every peer', () => {
    const list = [PEERS[1], `/dns4/a.example/tcp/9096/p2p/${PEERS[0]}`, PEERS[1]]
    expect(initialVoters(list, PEERS[2])).toEqual([...PEERS].sort())
    expect(initialVoters(list, PEERS[0])).toEqual([PEERS[0], PEERS[1]].sort())
    expect(initialVoters([], PEERS[0])).toEqual([PEERS[0]])
  })

  test('keep the address given for a peer', () => {
    const address = `/ip4/10.0.0.2/tcp/9096/p2p/${PEERS[1]}`
    expect(initPeerOf(address)).toEqual({ peer: PEERS[1], address })
    for (const text of ['', '/', '/ip4/1.2.3.4', 'Qm', `${PEERS[0]}x`, '/p2p/nonsense'])
      expect(initPeerOf(text), text).toBeUndefined()
  })
})
