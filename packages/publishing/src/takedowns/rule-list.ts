/** Matches paths against the rules of imported lists. */

import { hash } from 'node:crypto'
import { multihashOf } from '@cluster/connector-kit'
import { DigestTable } from './digest-table.ts'
import { isEmptyBlock } from './empty-blocks.ts'
import { type DoubleHash, functionOf, type Rule } from './list-parser.ts'
import { type ContentPath, legacyText, modernText } from './paths.ts'

/** The position of the last rule that matches, counted from 1: negative if the rule allows, and 0 if there is none. */
type Verdict = number

const later = (a: Verdict, b: Verdict = 0): Verdict => (Math.abs(b) > Math.abs(a) ? b : a)

/** No name contains it, so it stands for any name that has no rule of its own. */
const ANY_NAME = '\0'

/** The rules of one list. */
export class RuleList {
  readonly #exact = new Map<string, Verdict>()
  readonly #prefixes = new Map<string, Verdict>()
  readonly #prefixLengths = new Set<number>()
  /** For each root, a path for each rule that blocks something below it. */
  readonly #examples = new Map<string, string[]>()
  readonly #hashes = new Map<string, { readonly of: DoubleHash; readonly table: DigestTable }>()
  #count = 0

  get isEmpty(): boolean {
    return this.#count === 0
  }

  add(rule: Rule): void {
    const verdict = ++this.#count * (rule.isAllowed ? -1 : 1)
    if (rule.hashes !== undefined) {
      for (const each of rule.hashes) this.#tableOf(each).set(each.digest, verdict)
      return
    }
    const { path, isPrefix, isAllowed } = rule
    const { root, rest } = path
    if (isPrefix) this.#prefixLengths.add(rest.length)
    ;(isPrefix ? this.#prefixes : this.#exact).set(`${root.id}/${rest}`, verdict)
    if (isAllowed || rest === '') return
    this.#examples.getOrInsert(root.id, []).push(isPrefix ? rest + ANY_NAME : rest)
  }

  verdictOn(path: ContentPath): Verdict {
    const { root, rest } = path
    let verdict = this.#exact.get(`${root.id}/${rest}`) ?? 0
    for (const length of this.#prefixLengths)
      if (length <= rest.length) verdict = later(verdict, this.#prefixes.get(`${root.id}/${rest.slice(0, length)}`))
    for (const { of, table } of this.#hashes.values()) {
      const digest = digestOf(path, of)
      if (digest !== undefined) verdict = later(verdict, table.get(digest))
    }
    return verdict
  }

  examplesBelow({ root, rest }: ContentPath): readonly string[] {
    return this.#examples.get(root.id)?.filter((each) => rest === '' || each.startsWith(`${rest}/`)) ?? []
  }

  #tableOf(of: DoubleHash): DigestTable {
    const entry = this.#hashes.get(functionOf(of)) ?? { of, table: new DigestTable() }
    this.#hashes.set(functionOf(of), entry)
    return entry.table
  }
}

const digestOf = (path: ContentPath, { code, digest }: DoubleHash): Uint8Array | undefined =>
  code === 'legacy'
    ? hash('sha256', legacyText(path), 'buffer')
    : multihashOf(Buffer.from(modernText(path)), code, digest.length)?.digest

/** Returns the verdict of the lists, as if they were concatenated in their order. */
function verdictOf(lists: readonly RuleList[], path: ContentPath): Verdict {
  for (let i = lists.length - 1; i >= 0; i--) {
    const verdict = lists[i]?.verdictOn(path) ?? 0
    if (verdict !== 0) return verdict + Math.sign(verdict) * i * 2 ** 32
  }
  return 0
}

/** The last rule that matches decides. A blocked root cannot be resolved, so it blocks all but its later exceptions. */
export function listsBlock(lists: readonly RuleList[], path: ContentPath): boolean {
  const verdict = verdictOf(lists, path)
  const isListed = verdict > 0 || (path.rest !== '' && verdictOf(lists, { root: path.root, rest: '' }) > -verdict)
  // The exemption looks at the request, because a double-hashed rule does not say what it names.
  return isListed && !isEmptyBlock(path.root)
}

/** A double-hashed rule does not say what it is below. */
export function listsBlockBelow(lists: readonly RuleList[], path: ContentPath): boolean {
  const { root, rest } = path
  const examples = [
    rest === '' ? ANY_NAME : `${rest}/${ANY_NAME}`,
    ...lists.flatMap((list) => list.examplesBelow(path)),
  ]
  return examples.some((example) => listsBlock(lists, { root, rest: example }))
}
