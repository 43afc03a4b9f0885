import { randomInt } from 'node:crypto'
import type { CidText } from '@cluster/interface'
import { mixBits } from './mix-bits.ts'

export const FINGERPRINT_WORDS = 2
export const PROCESS_SEEDS: Uint32Array = Uint32Array.of(randomInt(2 ** 32), randomInt(2 ** 32))
const fingerprint = new Uint32Array(FINGERPRINT_WORDS)

/**
 * Returns the fingerprint of a CID: 63 bits in two words, the second of which is never zero. The seeds are random per
 * process, so a client cannot craft a collision. The next call overwrites the returned array.
 */
export function fingerprintOf(cid: CidText, seeds: Uint32Array = PROCESS_SEEDS): Uint32Array {
  let a = seeds[0] ?? 0
  let b = seeds[1] ?? 0
  for (let i = 0; i < cid.length; i++) {
    const code = cid.charCodeAt(i)
    a = Math.imul(a ^ code, 0x01000193)
    b = Math.imul(b ^ code, 0x5bd1e995) ^ (b >>> 15)
  }
  fingerprint[0] = mixBits(a ^ (b >>> 7))
  fingerprint[1] = mixBits(b) | 1
  return fingerprint
}
