import type { Hold, HoldSource, Holds } from '../../src/holds.ts'

/** Stands in for core's registry of holds, with one collection at a time that deletes only what has no hold. */
export class FakeHolds implements Holds {
  isExclusive = false
  readonly #sources: HoldSource[] = []

  register(source: HoldSource): void {
    this.#sources.push(source)
  }

  add(): void {}

  async protect(): Promise<void> {}

  beginCollection({ isExclusive }: { isExclusive: boolean }): Disposable {
    this.isExclusive = isExclusive
    return {
      [Symbol.dispose]: () => {
        this.isExclusive = false
      },
    }
  }

  async *list(): AsyncGenerator<Hold> {
    for (const source of this.#sources)
      for await (const holds of source.list?.({ overrides: () => false, unpinned: [] }) ?? []) yield* holds
  }
}
