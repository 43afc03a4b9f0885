import { contentPath, isCommonCid } from '@cluster/interface'
import { canonicalCid } from '@cluster/runtime/forms'
import { cidArgument } from '../arguments.ts'

/** Words that start as a CID does in one of the usual bases. Only these are decoded, because decoding is slow. */
const CANDIDATES = /(?<![A-Za-z0-9])(?:(?:[Qq][Mm]|[Bb][Aa]|[fF]01|[kz])[A-Za-z0-9]{6,}|[mu]A[\w+/-]{4,})/g
/** A CID at the end of a word, as when files without a final line break are concatenated. */
const JOINED = /(?<=[A-Za-z0-9])(?:Qm\w{44}|baf[a-z2-7]{56})(?![A-Za-z0-9])/g
const MISTYPED = /^[^\w,;|]*(?:qm|baf)[a-z0-9]{17}[^\s,;|]*$/i

/** Whether a text is a URL or path that names content without a CID. */
const isIpns = (text: string): boolean =>
  /^\S+$/.test(text) && (/\bipns[/:]./.test(text) || contentPath(text)?.startsWith('/ipns/') === true)

/** The canonical CID, if the whole text is a CID or its URL. */
export function cidOf(text: string): string | undefined {
  if (isCommonCid(text)) return text
  try {
    return canonicalCid(cidArgument(text))
  } catch {
    return undefined
  }
}

const isCid = (text: string): boolean => cidOf(text) !== undefined

/** Whether the last word or cell of a text is a CID, with nothing after it but a closing quote. */
export function endsWithCid(text: string): boolean {
  const words = text.replace(/"$/, '').split(/[\s,;"|]/)
  return isCid(words.at(-1) ?? '')
}

/** Whether a text is meant as a CID, although it may be mistyped. A file name such as `CID.car` is not. */
export const isCidLike = (text: string): boolean =>
  (MISTYPED.test(text) && !/\.\w+$/.test(text)) || isIpns(text) || (text.search(CANDIDATES) >= 0 && isCid(text))

function* search(text: string): Generator<string> {
  const plain = text.replaceAll(/%2f|\\[nrt]/gi, ' ')
  for (const [word] of plain.matchAll(CANDIDATES)) {
    const cid = cidOf(word)
    if (cid !== undefined || MISTYPED.test(word)) yield cid ?? word
  }
  for (const [word] of plain.matchAll(JOINED)) if (isCommonCid(word)) yield word
}

/** Every CID anywhere in a text. Mistyped CIDs are returned as they are written. */
export const cidsIn = (text: string): readonly string[] => [...search(text)]

export const mentionsCid = (text: string): boolean => !search(text).next().done || isCidLike(text)
