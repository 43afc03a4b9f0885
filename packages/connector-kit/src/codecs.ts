/** Decodes blocks. Unlike the libraries, these functions return only links that can be formatted in linear time. */

import { checkedCid, parseCid } from '@cluster/runtime/forms'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as json from 'multiformats/codecs/json'

export const CBOR = 0x51
export const DAG_JSON = 0x0129

export function decodePbNode(data: Uint8Array): dagPb.PBNode {
  const node = dagPb.decode(data)
  for (const { Hash } of node.Links) checkedCid(Hash)
  return node
}

/** The content of a block of CBOR or JSON. */
export interface Document {
  readonly value: unknown
  /** Returns the link that an object in `value` stands for, if any. Throws if that link is invalid. */
  readonly linkOf: (value: object) => CID | undefined
}

/**
 * Returns the value if it is a DAG-CBOR link, which the decoder represents as a CID instance. `CID.asCID` alone is not
 * enough, because it also accepts a plain map that has the fields of a CID.
 */
function cborLink(value: object): CID | undefined {
  const cid = Object.getPrototypeOf(value) === Object.prototype ? null : CID.asCID(value)
  return cid === null ? undefined : checkedCid(cid)
}

/**
 * Returns the CID if the value is a DAG-JSON link: as in Kubo, a map whose only key is "/". `@ipld/dag-json` is not
 * used, because it rejects maps that have "/" as the first of several keys, and decodes base58 of any length.
 */
const jsonLink = (value: object): CID | undefined =>
  '/' in value && typeof value['/'] === 'string' && Object.keys(value).length === 1 ? parseCid(value['/']) : undefined

export const cborDocument = (data: Uint8Array): Document => ({ value: dagCbor.decode(data), linkOf: cborLink })
export const jsonDocument = (data: Uint8Array): Document => ({ value: json.decode(data), linkOf: jsonLink })

const DOCUMENTS = new Map<number, (data: Uint8Array) => Document>([
  [dagCbor.code, cborDocument],
  [CBOR, cborDocument],
  [DAG_JSON, jsonDocument],
  [json.code, (data) => ({ value: json.decode(data), linkOf: () => undefined })],
])

/** Returns undefined if the codec is neither CBOR nor JSON. */
export const documentDecoderOf = (cid: CID) => DOCUMENTS.get(cid.code)
