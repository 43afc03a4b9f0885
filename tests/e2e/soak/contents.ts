import type { SeededRandom } from '@cluster/testkit'
import { type Content, car, file, folder, labelsOf, sharded, texts } from '../src/contents.ts'
import { RESUMABLE_CHUNKS } from '../src/uploads.ts'

/** The contents of a family start with the same chunks, and therefore share blocks and shards. */
const FAMILIES = 3
/** Families are replaced after this many contents. Otherwise some pin would always protect their blocks. */
const CONTENTS_PER_GENERATION = 20
const FILES_MAX = 10

/** Generates the test contents of one soak run. No two contents have the same root CID. */
export class Contents {
  readonly #tag: string
  #count = 0

  constructor(seed: number) {
    this.#tag = `soak ${seed}`
  }

  next(random: SeededRandom): Content {
    const name = this.name()
    const family = `family ${Math.floor(this.#count / CONTENTS_PER_GENERATION)}.${random.int(1, FAMILIES)}`
    const labels = [...labelsOf(family, random.int(0, 8)), ...labelsOf(name, random.int(1, 4))]
    return random.pick([
      () => texts(name, 1),
      () => texts(name, random.int(2, FILES_MAX)),
      () => folder(name, random.int(1, FILES_MAX)),
      () => file(name, labels),
      () => file(name, labels, { rawLeaves: false }),
      () => file(name, [...labelsOf(family, RESUMABLE_CHUNKS), name]),
      () => sharded(name, labels, random.int(1, 4)),
      () => car(name, labels),
    ])()
  }

  /** One small file. */
  text(): Content {
    return texts(this.name(), 1)
  }

  /** A name that nothing else has. */
  name(): string {
    return `${this.#tag} ${++this.#count}`
  }
}
