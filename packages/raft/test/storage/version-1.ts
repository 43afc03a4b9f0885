import type { Entry, HardState } from '../../src/core/types.ts'
import { command, configurationEntry, noop, voters } from '../../src/testing/entries.ts'

/** A segment of node `a`, as written by a release that only supports version 1. */
export const VERSION_1_SEGMENT = Buffer.alloc(1_000)
VERSION_1_SEGMENT.write(
  '524146542d57414c0100000012f422bf0100000000000000e8030000000000000161bac20f440000' +
    '0d000000372fea400100000000000000' +
    '15010102000161000162010100000000' +
    '1100000048a10afb0200000000000000' +
    '110202001003020568656c6c6f01020162',
  'hex',
)

export const VERSION_1_CONTENT: { readonly hardState: HardState; readonly entries: readonly Entry[] } = {
  hardState: { term: 2, vote: 'b' },
  entries: [configurationEntry(1, 1, voters('a', 'b')), noop(2, 2), command(3, 2, 'hello')],
}

/** The same segment without frames, as if the node had stopped before its first write. */
export const VERSION_1_EMPTY = Buffer.from(VERSION_1_SEGMENT).fill(0, 40)
