import { errorText } from '@cluster/interface'
import { bytes, short, span } from '../format.ts'
import { sentence } from './texts.ts'

const SUMMARY_MAX = 240
/** A peer ID or a CID. */
const ID = /\b(?:12D3Koo|Qm|ba)[A-Za-z0-9]{40,}/g

const readable = (ms: number): string => (ms < 60_000 ? `${ms / 1000} s` : span(ms))

/** Wordings that clients of the API rely on, and what the user of a form calls the same. */
const plainWords = (text: string): string =>
  text
    .replace(/^parameter \S+ invalid: (?=")/i, '')
    .replace(
      /the limit for bytes is (\d+), and the account would need at least (\d+)/,
      (_, limit, needed) =>
        `the account may store ${bytes(Number(limit))}, and would need at least ${bytes(Number(needed) - Number(limit))} more`,
    )

/**
 * Reduces a long error to its first sentence, with names in place of peer IDs. `details` is the raw text, or empty if
 * the summary omits nothing.
 */
export function summarize(
  error: unknown,
  peerNames: ReadonlyMap<string, string> = new Map(),
): { readonly summary: string; readonly details: string } {
  const raw = errorText(error).trim()
  // A short message without IDs is shown whole, because its end usually says what to do.
  const isPlain = raw.length <= SUMMARY_MAX && raw.search(ID) < 0
  const [first = ''] = raw.split(isPlain ? '\n' : /\n|[.;] /)
  // Capitalize first, so that a name keeps its case.
  let text = sentence(plainWords(first))
    .replace(ID, (id) => peerNames.get(id) || short(id))
    .replace(/\b(\d{4,}) ms\b/g, (_, ms) => readable(Number(ms)))
  // Each colon introduces a deeper cause, so drop the deepest first.
  const colon = text.lastIndexOf(': ', SUMMARY_MAX)
  if (text.length > SUMMARY_MAX) text = colon > 0 ? `${text.slice(0, colon)}.` : `${text.slice(0, SUMMARY_MAX)}…`
  return { summary: text, details: text === sentence(raw) ? '' : raw }
}
