import type { CidText } from '@cluster/interface'
import { isCommonCid } from '@cluster/interface'
import { CID } from 'multiformats/cid'
import { BASE32_LOWER, BASE32_UPPER, base32Length, fromBase32, writeBase32 } from './base32.ts'
import { isV0, V0_TEXT_LENGTH, v0Bytes, v0Text } from './cid-v0.ts'
import { CHARACTERS_MAX, checkedCid, parseCid } from './read-cid.ts'

/**
 * Converts CIDs between strings and bytes. With a million pins each CID is converted several times, and the
 * multiformats library takes 7 to 11 µs per conversion. This module handles the two common forms, CIDv1 in base32 and
 * CIDv0 in base58, in a tenth of that time. All other forms, and invalid CIDs, fall back to the library.
 */

/**
 * Caches the last conversion. A CID is often converted twice in a row: for a pin's database key, then for its value.
 */
let last: { text: CidText; bytes: Uint8Array; isCommon: boolean } = {
  text: '',
  bytes: new Uint8Array(),
  isCommon: false,
}

const convert = (text: CidText): typeof last => {
  if (text === last.text && text !== '') return last
  const common = text.length === V0_TEXT_LENGTH && text.startsWith('Qm') ? v0Bytes(text) : v1Bytes(text)
  last = { text, bytes: common ?? longCidBytes(text) ?? parseCid(text).bytes, isCommon: common !== undefined }
  return last
}

/**
 * Decodes a CID that exceeds the usual length limit. An identity CID can be that long, since it embeds its data. Only
 * base32, the canonical form, is accepted here. It needs no length limit, because it decodes in linear time.
 */
const longCidBytes = (text: string): Uint8Array | undefined => {
  if (text.length <= CHARACTERS_MAX || !text.startsWith('b')) return undefined
  try {
    return CID.parse(text).bytes
  } catch {
    return undefined
  }
}

/** The bytes of a CID in any base. The result is cached, so do not modify it. Throws BAD_REQUEST. */
export const cidToBytes = (text: CidText): Uint8Array => convert(text).bytes

/** The canonical text of a CID in any base: base58 for version 0, base32 for version 1. Throws BAD_REQUEST. */
export const canonicalCid = (text: string): CidText => {
  if (isCommonCid(text)) return text
  const { bytes, isCommon } = convert(text)
  // The common forms are already canonical.
  return isCommon ? text : cidFromBytes(bytes)
}

/** The canonical text of a CID. Throws if the bytes are not exactly one CID. */
export const cidFromBytes = (bytes: Uint8Array): CidText => {
  if (isV0(bytes)) return v0Text(bytes)
  if (isV1(bytes)) return v1Text(bytes)
  return checkedCid(CID.decode(bytes)).toString()
}

/** Whether the bytes are a CIDv1 with short varints and a digest of exactly the declared length. */
const isV1 = (bytes: Uint8Array): boolean => {
  if (bytes[0] !== 1) return false
  let at = 1
  for (let numbers = 0; numbers < 2; numbers++) {
    const start = at
    while ((bytes[at] ?? 0) >= 0x80) at++
    // The varint is too large or not minimally encoded.
    if (at - start > 3 || (at > start && bytes[at] === 0)) return false
    at++
  }
  const size = bytes[at] ?? 0x80
  return size < 0x80 && at + 1 + size === bytes.length
}

/**
 * A reusable buffer in which CID strings are assembled as bytes. A string built by concatenating characters would use
 * several times as much memory.
 */
const scratch = Buffer.alloc(256)
const bufferFor = (length: number): Buffer => (length <= scratch.length ? scratch : Buffer.alloc(length))

const v1Text = (bytes: Uint8Array): string => {
  const out = bufferFor(1 + base32Length(bytes.length))
  out[0] = LETTER_B
  return out.toString('latin1', 0, writeBase32(bytes, BASE32_LOWER, out, 1))
}
const LETTER_B = 98

const v1Bytes = (text: string): Uint8Array | undefined => {
  if (!text.startsWith('b')) return undefined
  const bytes = fromBase32(text, 1, BASE32_LOWER)
  return bytes !== undefined && isV1(bytes) ? bytes : undefined
}

/**
 * Returns the key of a CID in Raft snapshots: uppercase base32 without prefix or padding (docs/internals/go/raft.md#snapshots).
 * The result is a view of a shared buffer, so copy it before converting another CID.
 */
export const snapshotKey = (bytes: Uint8Array): Uint8Array => {
  const out = bufferFor(base32Length(bytes.length))
  return out.subarray(0, writeBase32(bytes, BASE32_UPPER, out, 0))
}
/** Decodes a snapshot key back into the bytes of a CID. Throws if the text is not base32. */
export const fromSnapshotKey = (text: string): Uint8Array => {
  const bytes = fromBase32(text, 0, BASE32_UPPER)
  if (bytes === undefined) throw new SyntaxError(`${JSON.stringify(text)} is not uppercase base32`)
  return bytes
}
