import { DEFAULT_SHARD_SIZE, defaultPinOptions } from './pin.ts'
import type { AddOptions } from './ports.ts'

/** The options of an add as a caller gives them. One that is absent or undefined gets its default. */
export type PartialAddOptions = { readonly [K in keyof AddOptions]?: AddOptions[K] | undefined }

/** Completes the options of an add with the defaults, which are those of Go's cluster. */
export function addOptionsOf(options: PartialAddOptions = {}): AddOptions {
  const { chunker, hashFunction, cidVersion, shard, shardSize, maxFileLinks } = options
  return {
    ...defaultPinOptions(),
    local: false,
    recursive: false,
    hidden: false,
    wrap: false,
    shard: false,
    noPin: false,
    noCopy: false,
    streamChannels: true,
    progress: false,
    format: 'unixfs',
    layout: 'balanced',
    cidVersion: 0,
    hamtSizeEstimation: undefined,
    sizeHint: undefined,
    distinctSize: undefined,
    verify: undefined,
    preserveMode: undefined,
    preserveMtime: undefined,
    rawLeaves: cidVersion === 1 && !options.preserveMode && !options.preserveMtime,
    ...Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)),
    // For these, an empty text or 0 selects the default too.
    chunker: !chunker || chunker === 'default' ? 'size-262144' : chunker,
    hashFunction: (hashFunction || 'sha2-256').toLowerCase(),
    shardSize: shardSize || (shard ? DEFAULT_SHARD_SIZE : 0n),
    maxFileLinks: maxFileLinks || undefined,
    // An add always makes a new, recursive pin.
    mode: 'recursive',
    pinUpdate: undefined,
  }
}
