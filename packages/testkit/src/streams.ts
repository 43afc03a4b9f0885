export async function* each<T>(items: AsyncIterable<T> | Iterable<T>): AsyncGenerator<T> {
  yield* items
}

/** A stream of one chunk. */
export async function* once(text: string | Uint8Array): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text)
}

/** The items of all chunks of a listing. */
export const flat = async <T>(chunks: AsyncIterable<readonly T[]> | undefined): Promise<T[]> =>
  (await Array.fromAsync(chunks ?? [])).flat()
