import { type CidText, type PeerId, pinOf } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { cidOf } from '@cluster/testkit'
import { onTestFinished, vi } from 'vitest'
import { PEERS, type Peer, World } from '../support/world.ts'

export const a = cidOf('a')
export const [first, second, third] = PEERS
export const MINUTE = 60_000
export let world: World

/** Starts the `world` of the current test. */
export async function start(...options: Parameters<typeof World.start>): Promise<void> {
  world = await World.start(...options)
  onTestFinished(() => world.stop())
}

/** Without `peers`, pins on all of them. */
export async function pin(cid: CidText, min = -1, ...peers: PeerId[]): Promise<void> {
  const factors = { replicationFactorMin: min, replicationFactorMax: peers.length || -1 }
  await world.first.cluster.pin(pinOf(cid, { ...factors, userAllocations: peers }))
  await world.clock.advance(5_000)
}

/** Lets a peer serve the block to peers that repair it. */
export const serve = ({ ipfs }: Peer, text: string) => ipfs.blocks.set(cidOf(text), Buffer.from(text))

/** Makes each whole read take `ms`, and returns the CIDs of those that have begun. */
export function slowReads({ ipfs }: Peer, ms: number): CidText[] {
  const begun: CidText[] = []
  const readBack = ipfs.readBack.bind(ipfs)
  vi.spyOn(ipfs, 'readBack').mockImplementation(async (pin, options) => {
    if (options?.isWhole) begun.push(pin.cid)
    for (let left = options?.isWhole ? ms : 0; left > 0; left -= 10_000) {
      await pause(world.clock, 10_000, options?.signal)
      options?.onProgress?.({ blocks: 1, bytes: 1 })
    }
    return readBack(pin, options)
  })
  return begun
}

export const drain = (peer: PeerId) => Array.fromAsync(world.first.cluster.peerDrain(peer))
export const removal = (peer: PeerId, isForced = false) =>
  Array.fromAsync(world.first.cluster.peerRemoval(peer, { isForced }))
export const removalToOneCopy = (peer: PeerId) =>
  Array.fromAsync(world.first.cluster.peerRemoval(peer, { allowsOneCopy: true }))
