import { withMethods } from '@cluster/core'
import type { Block, IpfsConnector } from '@cluster/interface'

/** Counters for the calls to IPFS since startup. */
export interface IpfsCounts {
  pins: number
  failedPins: number
  /** Number of pins in IPFS. Undefined until they have been listed once. */
  pinned: number | undefined
  puts: number
  failedPuts: number
  blocks: number
  bytes: number
}

/** Wraps a connector to count its calls. */
export function countedIpfs(ipfs: IpfsConnector): { readonly ipfs: IpfsConnector; readonly counts: IpfsCounts } {
  const counts: IpfsCounts = { pins: 0, failedPins: 0, pinned: undefined, puts: 0, failedPuts: 0, blocks: 0, bytes: 0 }
  const change = (by: number) => {
    if (counts.pinned !== undefined) counts.pinned = Math.max(0, counts.pinned + by)
  }
  const pinned = async (count: number, work: Promise<void>): Promise<void> => {
    counts.pins += count
    try {
      await work
      change(count)
    } catch (err) {
      counts.failedPins += count
      throw err
    }
  }
  async function* countBlocks(blocks: AsyncIterable<Block>): AsyncIterable<Block> {
    for await (const block of blocks) {
      counts.blocks++
      counts.bytes += block.data.length
      yield block
    }
  }
  const blockPut: IpfsConnector['blockPut'] = async (blocks, options) => {
    counts.puts++
    try {
      await ipfs.blockPut(countBlocks(blocks), options)
    } catch (err) {
      counts.failedPuts++
      throw err
    }
  }
  const { pinLocal } = ipfs
  const counted: Partial<IpfsConnector> = {
    pin: (pin, options) => pinned(1, ipfs.pin(pin, options)),
    ...(pinLocal && { pinLocal: (cids, options) => pinned(cids.length, pinLocal.call(ipfs, cids, options)) }),
    unpin: async (cid, options) => {
      await ipfs.unpin(cid, options)
      change(-1)
    },
    async *pinLs(options) {
      let listed = 0
      for await (const item of ipfs.pinLs(options)) {
        listed++
        yield item
      }
      counts.pinned = listed
    },
    // It keeps no bytes itself, so it inherits `keepsNoBytes`.
    blockPut: Object.assign(blockPut, ipfs.blockPut),
  }
  return { ipfs: withMethods(ipfs, counted), counts }
}
