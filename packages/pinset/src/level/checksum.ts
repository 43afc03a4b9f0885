/// <reference path="./crc-32.d.ts" />
import crc32c from 'crc-32/crc32c.js'

const MASK_DELTA = 0xa282ead8

/** Whether a byte range matches its stored checksum. LevelDB masks its CRCs by rotating them and adding a constant. */
export const isIntact = (bytes: Buffer, from: number, to: number, stored: number): boolean => {
  const crc = crc32c.buf(bytes.subarray(from, to))
  return (((crc >>> 15) | (crc << 17)) + MASK_DELTA) >>> 0 === stored
}
