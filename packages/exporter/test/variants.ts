import type { ImportOptions } from '@cluster/importer'

export type Variant = Pick<ImportOptions, 'chunker' | 'layout' | 'cidVersion' | 'maxFileLinks'>

/** Each of these chunkers, with each layout and each CID version. */
export const variantsOf = (chunkers: readonly string[], more: Partial<Variant> = {}): Variant[] =>
  chunkers.flatMap((chunker) =>
    (['balanced', 'trickle'] as const).flatMap((layout) =>
      ([0, 1] as const).map((cidVersion) => ({ chunker, layout, cidVersion, ...more })),
    ),
  )

/** The flags of `ipfs add`. */
export const flagsOf = ({ chunker, layout, cidVersion, maxFileLinks }: Variant): string[] => [
  `--chunker=${chunker}`,
  `--cid-version=${cidVersion}`,
  ...(layout === 'trickle' ? ['--trickle'] : []),
  ...(maxFileLinks ? [`--max-file-links=${maxFileLinks}`] : []),
]

const DEFAULT: Variant = { chunker: 'size-262144', layout: 'balanced', cidVersion: 0 }
const PROFILE_2025: Variant = { chunker: 'size-1048576', layout: 'balanced', cidVersion: 1, maxFileLinks: 1024 }
/** The largest file with two levels of inner nodes, by default. */
const TWO_LEVELS = 174 * 174 * 262_144
const AROUND_32_BITS = [2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1, 2 ** 32]

const sized = (variant: Variant, sizes: readonly number[]) =>
  sizes.map((size) => ({ name: `${flagsOf(variant).join(' ')} ${size}`, variant, size }))

/** Files of zeros that take Kubo too long for a test. `golden/zeros.json` has their CIDs, by `name`. */
export const LARGE_FILES = [
  ...[...variantsOf(['size-262144', 'rabin', 'buzhash']), PROFILE_2025].flatMap((each) => sized(each, AROUND_32_BITS)),
  // In these, it is a subtree whose size crosses the limits.
  ...sized(
    DEFAULT,
    [0, 1, ...AROUND_32_BITS].map((more) => TWO_LEVELS + more),
  ),
  ...sized({ ...PROFILE_2025, maxFileLinks: 2 }, [2 ** 31 + 1, 2 ** 32 + 1]),
]
