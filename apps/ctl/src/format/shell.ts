import { escapeForTerminal } from './escape.ts'

const hex = (byte: number): string => `\\x${byte.toString(16).padStart(2, '0')}`

/** Quotes a word for a command that the user may paste. Control characters survive, but are never printed. */
export function shellWord(word: string): string {
  if (/^[\w@%+:,./-]+$/.test(word)) return word
  if (escapeForTerminal(word) === word) return `'${word.replaceAll("'", `'\\''`)}'`
  return `$'${word.replace(/[^\w .-]/gu, (char) => [...Buffer.from(char)].map(hex).join(''))}'`
}
