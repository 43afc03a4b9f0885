import { createHash } from 'node:crypto'
import type { CidText } from '@cluster/interface'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { create } from 'multiformats/hashes/digest'

/** A deterministic CID (v1, raw) for a string. */
export const cidOf = (text: string): CidText =>
  CID.createV1(raw.code, create(0x12, createHash('sha256').update(text).digest())).toString()
