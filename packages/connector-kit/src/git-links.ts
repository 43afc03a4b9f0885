import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

export const GIT_RAW = 0x78

const SHA1 = 0x11
const SHA1_BYTES = 20

/** Returns the objects that a Git object refers to. As in Kubo, that includes submodules and merged tags. */
export function gitLinks(data: Uint8Array): CID[] {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength)
  const start = bytes.indexOf(0) + 1
  const body = bytes.subarray(start)
  switch (/^(\w+) \d+\0$/.exec(bytes.toString('latin1', 0, start))?.[1]) {
    case 'blob':
      return []
    case 'tree':
      return entryLinks(body)
    case 'commit':
      return headerLinks(body, /^(?:tree|parent|mergetag object) (.*)/)
    case 'tag':
      return headerLinks(body, /^object (.*)/)
    default:
      throw new TypeError('not a Git object')
  }
}

/** Each entry is a mode and a name, a zero byte, and a binary hash. */
function entryLinks(tree: Buffer): CID[] {
  const links: CID[] = []
  for (let at = 0; at < tree.length; at += SHA1_BYTES) {
    at = tree.indexOf(0, at) + 1
    if (at === 0) throw new TypeError('a tree entry has no hash')
    links.push(linkTo(tree.subarray(at, at + SHA1_BYTES)))
  }
  return links
}

/** The headers end at the first empty line. */
function headerLinks(body: Buffer, pattern: RegExp): CID[] {
  const [headers = ''] = body.toString('latin1').split(/(?:^|\n)\r?\n/, 1)
  return headers
    .split('\n')
    .flatMap((line) => pattern.exec(line)?.[1] ?? [])
    .map((hex) => linkTo(Buffer.from(hex, 'hex')))
}

function linkTo(hash: Uint8Array): CID {
  if (hash.length !== SHA1_BYTES) throw new TypeError(`a hash has ${hash.length} bytes instead of ${SHA1_BYTES}`)
  // A copy, so that the CID does not keep the block in memory.
  return CID.createV1(GIT_RAW, Digest.create(SHA1, Uint8Array.from(hash)))
}
