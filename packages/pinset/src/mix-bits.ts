/** The MurmurHash3 finalizer: inputs that differ in a few bits produce very different outputs. */
export const mixBits = (word: number): number => {
  const first = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35)
  return second ^ (second >>> 16)
}
