import { FingerprintSet } from '@cluster/runtime/fingerprints'

/**
 * A set of block keys that takes about 4 bytes per key. It never denies a key that was added, but may claim another, so it
 * may decide which blocks are kept, and never which are visited.
 */
export class KeySet extends FingerprintSet {
  constructor() {
    super({ bytes: 4 })
  }
}
