import { hash } from 'node:crypto'
import type { Block, ReplicaSource } from '@cluster/interface'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

export const CODECS = { raw: 0x55, cbor: 0x51, gitRaw: 0x78, dagJose: 0x85, ethBlock: 0x90, dagJson: 0x0129 }

export const blockOf = (codec: number, data: Uint8Array): Block => ({
  cid: CID.createV1(codec, Digest.create(0x12, hash('sha256', data, 'buffer'))).toString(),
  data,
})

/** A DAG-JOSE signature whose payload is the CID of `child`. */
export const joseOver = (child: Block): Block =>
  blockOf(
    CODECS.dagJose,
    dagCbor.encode({
      payload: CID.parse(child.cid).bytes,
      signatures: [{ protected: Buffer.from('{"alg":"EdDSA"}'), signature: new Uint8Array(64) }],
    }),
  )

export const copiesFrom = (blocks: readonly Block[]): ReplicaSource =>
  async function* (cid) {
    for (const block of blocks) if (block.cid === cid) yield block.data
  }

export const gitHashOf = ({ cid }: Block): Buffer => Buffer.from(CID.parse(cid).multihash.digest)

export function gitObject(type: string, ...parts: readonly (string | Uint8Array)[]): Block {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)))
  const data = Buffer.concat([Buffer.from(`${type} ${body.length}\0`), body])
  return { cid: CID.createV1(CODECS.gitRaw, Digest.create(0x11, hash('sha1', data, 'buffer'))).toString(), data }
}
