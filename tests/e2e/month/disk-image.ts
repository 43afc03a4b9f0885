import { open } from 'node:fs/promises'
import type { SeededRandom } from '@cluster/testkit'
import { noise } from './files.ts'

/** The first size that a signed 32-bit number cannot hold. */
const BOUNDARY = 2 ** 31
const EXTENT_BYTES = 400_000
const SPREAD_EXTENTS = 4
const PIECE_BYTES = 1 << 20

interface Extent {
  readonly offset: number
  readonly data: Buffer
}

/** A sparse file of over 2 GiB. Later extents overwrite earlier ones. */
export interface DiskImage {
  readonly size: number
  readonly extents: readonly Extent[]
}

const extentAt = (random: SeededRandom, offset: number): Extent => ({ offset, data: noise(random, EXTENT_BYTES) })

/** Has noise at both ends, across the offset 2^31, and here and there. */
export function newImage(random: SeededRandom): DiskImage {
  const size = BOUNDARY + random.int(20_000_000, 40_000_000)
  const spread = Array.from({ length: SPREAD_EXTENTS }, () => random.int(0, BOUNDARY - EXTENT_BYTES))
  const offsets = [0, ...spread, BOUNDARY - random.int(1, EXTENT_BYTES - 1), size - EXTENT_BYTES]
  return { size, extents: offsets.map((offset) => extentAt(random, offset)) }
}

/** Writes on both sides of the offset 2^31, and keeps the size. */
export function changedImage(random: SeededRandom, { size, extents }: DiskImage): DiskImage {
  const offsets = [random.int(0, BOUNDARY - EXTENT_BYTES), random.int(BOUNDARY, size - EXTENT_BYTES)]
  return { size, extents: [...extents, ...offsets.map((offset) => extentAt(random, offset))] }
}

export async function writeImage(path: string, { size, extents }: DiskImage): Promise<void> {
  await using file = await open(path, 'w')
  await file.truncate(size)
  for (const { offset, data } of extents) await file.write(data, 0, data.length, offset)
}

/** Describes the first difference between a download and the image. */
export async function differenceFromImage(
  download: AsyncIterable<Buffer>,
  { size, extents }: DiskImage,
): Promise<string | undefined> {
  let zeros = Buffer.alloc(PIECE_BYTES)
  let at = 0
  for await (const piece of download) {
    const end = at + piece.length
    if (zeros.length < piece.length) zeros = Buffer.alloc(piece.length)
    const overlaps = extents.filter(({ offset, data }) => offset < end && offset + data.length > at)
    const expected = overlaps.length === 0 ? zeros.subarray(0, piece.length) : Buffer.alloc(piece.length)
    for (const { offset, data } of overlaps) data.copy(expected, Math.max(0, offset - at), Math.max(0, at - offset))
    if (!expected.equals(piece)) return `the bytes from ${at} to ${end} differ`
    at = end
  }
  return at === size ? undefined : `it has ${at} of ${size} bytes`
}
