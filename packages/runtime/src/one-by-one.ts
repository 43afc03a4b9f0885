/** Turns a list that comes item by item into a list of chunks. No item waits for the next one. */
export async function* oneByOne<T>(items: AsyncIterable<T>): AsyncIterable<readonly T[]> {
  for await (const item of items) yield [item]
}
