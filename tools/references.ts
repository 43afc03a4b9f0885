import { posix } from 'node:path'

/** Finds broken references in comments and Markdown files. */

const LINK = /\]\((?!https?:|mailto:)([^)#\s]*)(?:#([^)\s]+))?[^)]*\)/g
/** A file mentioned in prose, with an optional anchor: `docs/internals/go/rpc.md#headers`, `core/types.ts`. */
const NAMED_FILE = /(?<![\w/.:*@-])((?:[\w.-]+\/)*[\w.-]+\.(?:md|tsx?))\b(?:#([\w-]+))?(?:,? §?(\d))?/g
/**
 * Matches an item number that refers to a list outside the repository, which readers cannot look up: `(S7)`, `(C5,
 * C8)`, `it('R2: …')`.
 */
const NUMBER = /[('][CNQRSW]\d{1,2}(?:, [CNQRSW]\d{1,2})*(?:\)|: )/g
const COMMENT = /\/\*[\s\S]*?\*\/|(?<=^|\s)\/\/.*$/gm
/**
 * Matches paths that start with a top-level directory. They are resolved from the repository root, even if a package
 * has a directory of the same name.
 */
const FROM_ROOT = /^(apps|docs|packages|tests|tools)\//
const FENCE = /^( *)```[\s\S]*?^\1```/gm

/**
 * Returns one line per broken reference. `texts` maps root-relative paths to the contents of documents and sources;
 * `files` lists all paths.
 */
export function brokenReferences(texts: ReadonlyMap<string, string>, files: readonly string[]): string[] {
  const resolver = new Targets(texts, files)
  return [...texts].flatMap(([file, text]) => {
    const isDocument = file.endsWith('.md')
    const prose = isDocument ? text.replace(FENCE, '') : (text.match(COMMENT) ?? []).join('\n')
    const links = isDocument ? [...prose.replace(/`[^`\n]*`/g, '').matchAll(LINK)] : []
    const names = [...prose.replace(LINK, ']').matchAll(NAMED_FILE)]
    return [
      ...links.map(([link, path = '', heading]) => [link.slice(1), resolver.checkLink(file, path, heading)]),
      ...names.map(([name, path = '', heading, number]) => [
        name,
        number === undefined ? resolver.checkName(file, path, heading) : 'name the heading instead of a number',
      ]),
      ...[...text.matchAll(NUMBER)].map(([number]) => [number, 'say what the number stands for']),
    ].flatMap(([reference, fault]) => (fault === undefined ? [] : [`${file}: ${reference}: ${fault}`]))
  })
}

class Targets {
  readonly #texts: ReadonlyMap<string, string>
  /** All files and their parent directories. */
  readonly #paths = new Set<string>()
  /**
   * Maps each suffix of a path to the files that match it. Documents and comments may omit leading directories that are
   * clear from context.
   */
  readonly #bySuffix = new Map<string, string[]>()

  constructor(texts: ReadonlyMap<string, string>, files: readonly string[]) {
    this.#texts = texts
    for (const file of files) {
      for (let path = file; path !== '.'; path = posix.dirname(path)) this.#paths.add(path)
      const parts = file.split('/')
      for (const start of parts.keys()) {
        const suffix = parts.slice(start).join('/')
        this.#bySuffix.set(suffix, [...(this.#bySuffix.get(suffix) ?? []), file])
      }
    }
  }

  checkLink(from: string, path: string, heading: string | undefined): string | undefined {
    const target = path === '' ? from : posix.join(posix.dirname(from), path).replace(/\/$/, '')
    return this.#fault(this.#paths.has(target) ? [target] : [], heading)
  }

  checkName(from: string, name: string, heading: string | undefined): string | undefined {
    const path = name.startsWith('.') ? posix.join(posix.dirname(from), name) : name
    const files = this.#bySuffix.get(path) ?? []
    const isFromRoot = name.startsWith('.') || FROM_ROOT.test(name)
    return this.#fault(isFromRoot ? files.filter((file) => file === path) : files, heading)
  }

  #fault(targets: readonly string[], heading: string | undefined): string | undefined {
    if (targets.length === 0) return 'there is no such file'
    if (heading === undefined) return undefined
    const hasHeading = (file: string) => anchorsOf(this.#texts.get(file) ?? '').includes(heading)
    return targets.some(hasHeading) ? undefined : 'there is no such heading'
  }
}

/** Returns the anchors that GitHub generates for a document's headings. */
export function anchorsOf(document: string): string[] {
  const counts = new Map<string, number>()
  return [...document.replace(FENCE, '').matchAll(/^#{1,6} (.+)$/gm)].map(([, heading = '']) => {
    const anchor = heading
      .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
      .trim()
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .replace(/\s/g, '-')
    const count = counts.get(anchor) ?? 0
    counts.set(anchor, count + 1)
    return count === 0 ? anchor : `${anchor}-${count}`
  })
}
