import { ClusterError } from '@cluster/interface'
import type { Libp2p, Stream } from '@libp2p/interface'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { streamOpener } from '../src/index.ts'
import { nodes } from './nodes.ts'

const PEER = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'

let hosts: Libp2p[]
beforeAll(async () => {
  hosts = await nodes(1)
})
afterAll(async () => void (await Promise.all(hosts.map((host) => host.stop()))))

/** Creates a stream opener whose dials stay pending until the test resolves or rejects them. */
const dialing = () => {
  const [host] = hosts
  if (host === undefined) throw new Error('a node is needed')
  const dials: PromiseWithResolvers<Stream>[] = []
  const dialProtocol = (): Promise<Stream> => {
    const dial = Promise.withResolvers<Stream>()
    dials.push(dial)
    return dial.promise
  }
  const openStream = streamOpener({ libp2p: { peerStore: host.peerStore, getConnections: () => [], dialProtocol } })
  const open = (signal = new AbortController().signal) => openStream(PEER, '/test', { signal })
  return { dials, open }
}

describe('a call that waits for the first stream to a peer', () => {
  test('gives up on its own timeout', async () => {
    const { dials, open } = dialing()
    const first = open()
    const late = new AbortController()
    const second = open(late.signal)
    late.abort(new Error('too late'))
    await expect(second).rejects.toThrow('too late')
    dials[0]?.reject(new Error('nobody there'))
    await expect(first).rejects.toThrow(ClusterError)
  })

  test('shares its failure instead of dialing again', async () => {
    const { dials, open } = dialing()
    const all = [open(), open(), open()]
    dials[0]?.reject(new Error('nobody there'))
    for (const one of all) await expect(one).rejects.toMatchObject({ code: 'PEER_UNREACHABLE' })
    expect(dials.length).toBe(1)
  })
})
