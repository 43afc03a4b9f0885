/** Compares a UnixFS DAG with an earlier one, at the cost of their changes (docs/internals/sizing-versions.md). */

import { decodePbNode, hasKnownHash, keyOf, walkDag } from '@cluster/connector-kit'
import type { CidText } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { FingerprintSet } from '@cluster/runtime/fingerprints'
import { cidFromBytes, isIdentity, parseCid } from '@cluster/runtime/forms'
import * as dagPb from '@ipld/dag-pb'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'

interface Disk {
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'blockSizes'>
  readonly signal: AbortSignal
}

export interface DagDifference {
  /** At least the bytes of the blocks that the base lacks. Content that is copied from an unchanged directory counts. */
  readonly added: number
  /** The size that the root declares. Undefined if a link that the base lacks declares a false size. */
  readonly size: number | undefined
}

const idOf = (cid: CID): string => `${cid.code} ${keyOf(cid)}`
/** A link of the base vouches only for the size that it declares itself. */
const claimOf = ({ Hash, Tsize }: dagPb.PBLink): string => `${Tsize} ${idOf(Hash)}`

const read = async ({ ipfs, signal }: Disk, cid: CID): Promise<Uint8Array> =>
  isIdentity(cid) ? cid.multihash.digest : ipfs.blockGet(cidFromBytes(cid.bytes), { signal, isOffline: true })

function linksIn(cid: CID, data: Uint8Array): readonly dagPb.PBLink[] {
  const { Links } = decodePbNode(data)
  // Walking a chain of inline blocks takes quadratic time.
  if (isIdentity(cid) && Links.some(({ Hash }) => isIdentity(Hash))) throw new Error('inline blocks are nested')
  return Links
}

/** Throws if a block that differs is missing or corrupt, or is neither dag-pb nor raw. Without a base, all differ. */
export async function differenceOf(disk: Disk, cid: CidText, base: CidText | undefined): Promise<DagDifference> {
  const root = parseCid(cid)
  const known = base === undefined ? new FingerprintSet() : await linksOfChanged(disk, parseCid(base), root)
  const [linked, claimed] = [new FingerprintSet(), new FingerprintSet()]
  const claims = new WeakMap<CID, number | undefined>()
  let added = 0
  let size = 0
  let isTrue = true
  const check = (cid: CID, declared: number) => {
    if (cid === root) size = declared
    else isTrue &&= claims.get(cid) === declared
  }
  const visit = async (cid: CID): Promise<Uint8Array | undefined> => {
    if (!hasKnownHash(cid) || (cid.code !== raw.code && cid.code !== dagPb.code))
      throw new Error(`block ${cid} has another codec or hash function`)
    const data = cid.code === raw.code && !isIdentity(cid) ? undefined : await read(disk, cid)
    const bytes = data?.length ?? (await disk.ipfs.blockSizes([cidFromBytes(cid.bytes)], { signal: disk.signal }))[0]
    if (bytes === undefined) throw new Error(`block ${cid} is missing`)
    if (!isIdentity(cid)) added += bytes
    if (cid.code === raw.code) check(cid, bytes)
    return data
  }
  const links = (cid: CID, data: Uint8Array): readonly CID[] => {
    const all = linksIn(cid, data)
    check(
      cid,
      all.reduce((sum, { Tsize = Number.NaN }) => sum + Tsize, data.length),
    )
    const unknown = all.filter((link) => !known.has(claimOf(link)))
    for (const link of unknown) {
      claims.set(link.Hash, link.Tsize)
      // A block is visited through only one of its links, so the others must declare the same size.
      if (linked.add(idOf(link.Hash)) !== claimed.add(claimOf(link))) isTrue = false
    }
    return unknown.map(({ Hash }) => Hash)
  }
  await walkDag({ root, depth: -1, signal: disk.signal, visit, links })
  return { added, size: isTrue && Number.isSafeInteger(size) ? size : undefined }
}

/**
 * The links of the blocks of `base` that `root` does not have at the same path. What was moved is among them, wherever
 * it is now.
 */
async function linksOfChanged(disk: Disk, base: CID, root: CID): Promise<FingerprintSet> {
  const known = new FingerprintSet()
  const successors = new WeakMap<CID, { readonly cid: CID; data?: Uint8Array }>([[base, { cid: root }]])
  const visit = async (cid: CID): Promise<Uint8Array | undefined> => {
    if (cid.code !== dagPb.code) return undefined
    const successor = successors.get(cid)
    if (successor?.cid.code === dagPb.code) successor.data = await read(disk, successor.cid)
    return read(disk, cid)
  }
  const links = (cid: CID, data: Uint8Array): readonly CID[] => {
    const successor = successors.get(cid)
    const later = successor?.data === undefined ? [] : linksIn(successor.cid, successor.data)
    const kept = new Set(later.map(({ Hash }) => idOf(Hash)))
    // The parts of a file have no names.
    const byPlace = new Map(later.map(({ Name, Hash }, at) => [Name || at, Hash]))
    return linksIn(cid, data).flatMap((link, at) => {
      known.add(claimOf(link))
      if (link.Hash.code !== dagPb.code || kept.has(idOf(link.Hash))) return []
      const next = byPlace.get(link.Name || at)
      if (next !== undefined) successors.set(link.Hash, { cid: next })
      return link.Hash
    })
  }
  await walkDag({ root: base, depth: -1, signal: disk.signal, visit, links })
  return known
}
