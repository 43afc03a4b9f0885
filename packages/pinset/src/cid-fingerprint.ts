import { randomInt } from 'node:crypto'
import type { CidText } from '@cluster/interface'
import { mixBits } from './mix-bits.ts'

export const FINGERPRINT_WORDS = 2
const SEED_A = randomInt(2 ** 32)
const SEED_B = randomInt(2 ** 32)
const fingerprint = new Uint32Array(FINGERPRINT_WORDS)

/**
 * Returns the fingerprint of a CID: 63 bits in two words, the second of which is never zero. The seeds are random per
 * process, so a client cannot craft a collision. The next call overwrites the returned array.
 */
export function fingerprintOf(cid: CidText): Uint32Array {
  let a = SEED_A
  let b = SEED_B
  for (let i = 0; i < cid.length; i++) {
    const code = cid.charCodeAt(i)
    a = Math.imul(a ^ code, 0x01000193)
    b = Math.imul(b ^ code, 0x5bd1e995) ^ (b >>> 15)
  }
  fingerprint[0] = mixBits(a ^ (b >>> 7))
  fingerprint[1] = mixBits(b) | 1
  return fingerprint
}
