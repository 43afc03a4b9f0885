/** The longest name that common file systems take. */
const NAME_BYTES_MAX = 255

/**
 * The name under which an archive called `filename` unpacks, or undefined if that leaves none. A link's author
 * chooses it, so it must be one entry of the current directory on every system.
 */
export function topEntryOf(filename = ''): string | undefined {
  const plain = filename
    .toWellFormed()
    .replace(/\.tar$/i, '')
    .replace(/[/\\:\p{Cc}]/gu, '_')
  const name = plain.slice(0, new TextEncoder().encodeInto(plain, new Uint8Array(NAME_BYTES_MAX)).read)
  // Windows drops the dots and spaces at the end of a name.
  return /^[. ]*$/.test(name) ? undefined : name
}
