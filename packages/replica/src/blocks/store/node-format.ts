/** The stored form of a lease: dag-cbor nodes that link to its blocks. */

import { randomBytes } from 'node:crypto'
import { hasherNamed } from '@cluster/importer'
import type { Block, CidText } from '@cluster/interface'
import { cidFromBytes, isIdentity, parseCid } from '@cluster/runtime/forms'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import * as z from 'zod'

/** Kubo's limit for the data in an identity CID. An anonymous node with two links fits. */
const INLINE_BYTES_MAX = 128
const sha256 = hasherNamed('sha2-256')

const linking = z.object({ links: z.array(z.unknown()) })
const named = z.object({
  'ipfs-cluster-upload': z.string(),
  key: z.string().min(1),
  expires: z.number(),
  bytes: z.number(),
  bytesMax: z.number(),
})

/** What a node says about an upload that can be resumed. Any other node is anonymous. */
export type StoredTerms = z.output<typeof named>

/** IPFS finds a block by its hash, and does not follow the links of a raw one, whose children may not be here yet. */
export const rawLinks = (cids: readonly CidText[]): readonly CID[] =>
  cids
    .map((cid) => parseCid(cid))
    .filter((cid) => !isIdentity(cid))
    .map(({ multihash }) => CID.createV1(raw.code, multihash))

/** Every node is unique, so that unpinning it affects no other lease. A small one is inlined, and leaves no block behind. */
export function encodeNode(links: readonly CID[], terms: StoredTerms | undefined): Block {
  const nonce = randomBytes(12).toString('base64url')
  const data = dagCbor.encode(terms === undefined ? { 'ipfs-cluster-add': nonce, links } : { ...terms, nonce, links })
  const digest = data.length <= INLINE_BYTES_MAX ? identity.digest(data) : sha256.digest(data)
  return { cid: cidFromBytes(CID.createV1(dagCbor.code, digest).bytes), data }
}

export function decodeNode(data: Uint8Array): { readonly links: readonly CidText[]; readonly terms?: StoredTerms } {
  const node: unknown = dagCbor.decode(data)
  const links =
    linking
      .safeParse(node)
      .data?.links.flatMap((link) => CID.asCID(link) ?? [])
      .map(({ bytes }) => cidFromBytes(bytes)) ?? []
  const terms = named.safeParse(node).data
  return terms === undefined ? { links } : { links, terms }
}
