import { distance } from 'fastest-levenshtein'

/** Returns the known name closest to a misspelled one, or undefined if none is within `editsMax` edits. */
export function closestMatch(
  word: string,
  known: Iterable<string>,
  editsMax = Math.max(2, Math.floor(word.length / 3)),
): string | undefined {
  let best: string | undefined
  let least = editsMax + 1
  for (const name of known) {
    if (Math.abs(name.length - word.length) >= least) continue
    const edits = distance(word.toLowerCase(), name.toLowerCase())
    if (edits < least) {
      least = edits
      best = name
    }
  }
  return best
}
