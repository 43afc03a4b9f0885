import { buffer } from 'node:stream/consumers'
import type { ByteRange } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import { fileContent, type GetBlock, readNode } from '../src/index.ts'

/** The blocks of one test. */
export class Store {
  readonly #blocks = new Map<string, Uint8Array>()
  readonly put = async (cid: CID, bytes: Uint8Array) => void this.#blocks.set(`${cid}`, bytes)
  readonly get: GetBlock = async (cid) => this.#blocks.get(`${cid}`) ?? Promise.reject(new Error(`no block ${cid}`))
  readonly block = async (cid: CID) => ({ cid, bytes: await this.get(cid) })
  readonly node = async (cid: CID) => readNode(this.get, await this.block(cid))
  readonly read = async (cid: CID, range?: ByteRange) => buffer(fileContent(this.get, await this.node(cid), range))
}

/** Short ranges at both ends of a file, and across the offsets that 32 bits cannot hold. */
export const rangesOf = (size: number): ByteRange[] =>
  [0, 2 ** 31, 2 ** 32, size]
    .filter((at) => at <= size)
    .map((at) => ({ start: Math.max(at - 1_000, 0), end: Math.min(at + 1_000, size) }))
