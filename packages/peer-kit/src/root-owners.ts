import type { CidText } from '@cluster/interface'
import { CID } from 'multiformats/cid'
import type { BlockOwner } from './rpc/block-owners.ts'

export const RAW = 0x55
const DAG_PB = 0x70
/** The codecs under which the pinset is searched for a raw CID: also dag-cbor and dag-json. The index finds the rest. */
const COMMON_CODECS = [RAW, DAG_PB, 0x71, 0x0129]
const SHA2_256 = 0x12

/** The CIDs under which the pinset may have a block as a root. */
export function* rootOwnersOf({ code, multihash }: CID): Generator<BlockOwner> {
  const owner = (pin: CidText, codec: number) => ({ pin, codec, isRoot: true })
  for (const codec of code === RAW ? COMMON_CODECS : [code]) {
    const v1 = CID.createV1(codec, multihash)
    yield owner(v1.toString(), codec)
    if (codec === DAG_PB && multihash.code === SHA2_256 && multihash.size === 32)
      yield owner(v1.toV0().toString(), codec)
  }
}
