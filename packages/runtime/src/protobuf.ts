/** The part of the `Writer` of `protons-runtime` that writes varints. */
export interface VarintWriter {
  uint32(value: number): unknown
  uint64(value: bigint): unknown
}

/**
 * Writes the value of a protobuf `uint64` or `int64` field. Use it instead of the writer's own methods: in
 * `protons-runtime` 7.1.2 and 8.0.1, those write one wrong byte and four bytes of uninitialized memory for a value from
 * 2^31 to 2^32 - 1, such as the size of a film or a date after 2038. So does every encoder that is built on them.
 */
export function writeVarint64(out: VarintWriter, value: bigint): void {
  const bits = BigInt.asUintN(64, value)
  if (bits < 2n ** 32n) out.uint32(Number(bits))
  else out.uint64(bits)
}
