/**
 * For each letter, yields a chunk filled with that letter. All chunks share one buffer, as the chunks of a file reader
 * may.
 */
export async function* inOneBuffer(letters: string, pieceBytes: number): AsyncIterable<Uint8Array> {
  const buffer = Buffer.alloc(pieceBytes)
  for (const letter of letters) yield buffer.fill(letter)
}

export const repeated = (letters: string, times: number): string =>
  [...letters].map((letter) => letter.repeat(times)).join('')
