/** Segment types and dynamic section tags, from elf(5). */
const PT_LOAD = 1
const PT_DYNAMIC = 2
const DT_NULL = 0n
const DT_STRTAB = 5n
const DT_RUNPATH = 29n
const ENTRY_BYTES = 16

interface Segment {
  readonly type: number
  readonly offset: number
  readonly address: number
  readonly size: number
}

const numberAt = (elf: Buffer, offset: number): number => Number(elf.readBigUInt64LE(offset))

const segmentsOf = (elf: Buffer): readonly Segment[] =>
  Array.from({ length: elf.readUInt16LE(56) }, (_, i) => {
    const at = numberAt(elf, 32) + i * elf.readUInt16LE(54)
    return {
      type: elf.readUInt32LE(at),
      offset: numberAt(elf, at + 8),
      address: numberAt(elf, at + 16),
      size: numberAt(elf, at + 32),
    }
  })

/**
 * Sets the library search path (RUNPATH) of a 64-bit Linux executable. The path must already exist as a NUL-terminated
 * string in one of the executable's loaded segments. Linkers leave room for extra entries in the dynamic section, but
 * not for new strings.
 */
export function setRunPath(elf: Buffer, path: string): void {
  const segments = segmentsOf(elf)
  const text = elf.indexOf(`${path}\0`)
  const loaded = segments.find(({ type, offset, size }) => type === PT_LOAD && offset <= text && text < offset + size)
  const dynamic = segments.find(({ type }) => type === PT_DYNAMIC)
  if (text < 0 || loaded === undefined || dynamic === undefined)
    throw new Error('the run path is not in a loaded segment')
  let strings = 0
  let at = dynamic.offset
  for (; elf.readBigUInt64LE(at) !== DT_NULL; at += ENTRY_BYTES) {
    if (elf.readBigUInt64LE(at) === DT_STRTAB) strings = numberAt(elf, at + 8)
  }
  const next = elf.subarray(at + ENTRY_BYTES, at + 2 * ENTRY_BYTES)
  if (next.some((byte) => byte !== 0)) throw new Error('no room for another entry in the dynamic section')
  elf.writeBigUInt64LE(DT_RUNPATH, at)
  elf.writeBigUInt64LE(BigInt(loaded.address + text - loaded.offset - strings), at + 8)
}
