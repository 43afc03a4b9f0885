/** Adapts a stream of items to a stream of batches, with one item per batch so that no item is delayed. */
export async function* oneByOne<T>(items: AsyncIterable<T>): AsyncIterable<readonly T[]> {
  for await (const item of items) yield [item]
}
