/** Makes a list that comes in chunks of one that comes item by item. No item waits for the next one. */
export async function* oneByOne<T>(items: AsyncIterable<T>): AsyncIterable<readonly T[]> {
  for await (const item of items) yield [item]
}
