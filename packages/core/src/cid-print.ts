import { randomInt } from 'node:crypto'
import type { CidText } from '@cluster/interface'
import { mixBits } from './mix-bits.ts'

export const PRINT_WORDS = 2
const SEED_A = randomInt(2 ** 32)
const SEED_B = randomInt(2 ** 32)
const print = new Uint32Array(PRINT_WORDS)

/**
 * The fingerprint of a CID: 63 bits in two words. The second word is never zero.
 * Each process has random seeds, so a client cannot prepare two CIDs with the same fingerprint.
 * The next call of `printOf` overwrites the returned array.
 */
export function printOf(cid: CidText): Uint32Array {
  let a = SEED_A
  let b = SEED_B
  for (let i = 0; i < cid.length; i++) {
    const code = cid.charCodeAt(i)
    a = Math.imul(a ^ code, 0x01000193)
    b = Math.imul(b ^ code, 0x5bd1e995) ^ (b >>> 15)
  }
  print[0] = mixBits(a ^ (b >>> 7))
  print[1] = mixBits(b) | 1
  return print
}
