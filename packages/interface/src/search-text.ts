import { normalized } from './unicode.ts'

/** Ignores case, the accents of alphabets, and how Unicode composes a letter, in which macOS differs from others. */
function folded(text: string): string {
  const lower = text.toLowerCase()
  if (/^[ -~]*$/.test(lower)) return lower
  // Composing again keeps a Korean syllable from matching the start of another.
  return normalized(normalized(lower, 'NFD').replace(/[\u0300-\u036f]/g, ''))
}

/** Returns a test of whether a name contains what the user has typed. Every search for a part of a name uses it. */
export function finderOf(typed: string): (text: string) => boolean {
  const part = folded(typed)
  // An accent alone must not find everything.
  return part === '' ? (text) => text.includes(typed) : (text) => folded(text).includes(part)
}
