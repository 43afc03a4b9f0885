/** Benchmarks make millions of CIDs, whose content nothing reads. */
const KNOWN_MAX = 100_000

const known = new Map<string, string | Uint8Array>()

/** Gives the content of a CID to the fake Kubos with `everythingExists`, so that their replicas of it can be read. */
export function makeBlockKnown(cid: string, data: string | Uint8Array): void {
  if (known.size < KNOWN_MAX) known.set(cid, data)
}

export function knownBlock(cid: string): Uint8Array | undefined {
  const data = known.get(cid)
  return typeof data === 'string' ? Buffer.from(data) : data
}
