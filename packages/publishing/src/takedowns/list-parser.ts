/** Reads the compact denylist format, version 1 (https://specs.ipfs.tech/compact-denylist-format/). */

import { multihashOf } from '@cluster/connector-kit'
import { type AbortOptions, badRequest, errorText, isClusterError, isObject } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { cidToBytes } from '@cluster/runtime/forms'
import { Utf8Stream } from '@cluster/runtime/text'
import { base58btc } from 'multiformats/bases/base58'
import * as Digest from 'multiformats/hashes/digest'
import { type ContentPath, PATH_MAX, percentDecoded, quoted, splitPath } from './paths.ts'

/** These bound the memory of each gateway. A double-hashed rule takes about 40 bytes, and any other about 200. */
export const LIST_BYTES_MAX = 128 * 1024 * 1024
const PATH_RULES_MAX = 500_000
/** Each function costs one hash per block that the gateway serves. */
const HASH_FUNCTIONS_MAX = 8
const LINE_MAX = 2 * 1024 * 1024
/** The format allows 1 MiB, but YAML is parsed without a pause. */
const HEADER_MAX = 64 * 1024
/** Decoding base58 takes quadratic time. This is enough for a digest of 128 bytes. */
const DOUBLE_HASH_MAX = 200
/** The bytes that are parsed between two turns of the event loop. */
const SLICE_BYTES = 32 * 1024

export interface DoubleHash {
  /** The multicodec of the hash function, or `legacy` for a SHA-256 in hexadecimal. */
  readonly code: number | 'legacy'
  readonly digest: Uint8Array
}

export type Rule = { readonly isAllowed: boolean } & (
  | { readonly path: ContentPath; readonly isPrefix: boolean; readonly hashes?: undefined }
  /** There are two if the text is valid in both forms. */
  | { readonly hashes: readonly DoubleHash[] }
)

export const functionOf = ({ code, digest }: DoubleHash): string => `${code} ${digest.length}`

type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** Passes each rule to `onRule`, in order, and returns their number. Throws BAD_REQUEST with the number of the line. */
export async function parseList(
  bytes: Bytes,
  onRule: (rule: Rule) => void,
  { signal }: AbortOptions = {},
): Promise<number> {
  const parser = new Parser(onRule)
  let number = 0
  for await (const lines of linesOf(bytes)) {
    signal?.throwIfAborted()
    for (const line of lines) {
      number++
      try {
        if (line.length > LINE_MAX) throw badRequest(`it has more than ${LINE_MAX} characters`)
        if (parser.read(line, number) === 'header') await checkHeader(parser.takeHeader())
      } catch (err) {
        if (!isClusterError(err, 'BAD_REQUEST')) throw err
        // Without its end, a header is as likely to be a wrong rule.
        throw atLine(parser.stray?.number ?? number, err.data.why)
      }
    }
  }
  return parser.end()
}

const atLine = (number: number, why: string) => badRequest(`invalid denylist: line ${number}: ${why}`)

const notARule = (text: string): string =>
  `${quoted(text)} is not a rule: write /ipfs/CID, /ipns/NAME or //HASH. A header must come first, and end with the line ---`

class Parser {
  /** The first line of what may be a header, until the header ends. */
  stray: { readonly number: number; readonly text: string } | undefined
  readonly #onRule: (rule: Rule) => void
  readonly #functions = new Set<string>()
  #header = ''
  #isInBody = false
  #isBlank = true
  #rules = 0
  #pathRules = 0

  constructor(onRule: (rule: Rule) => void) {
    this.#onRule = onRule
  }

  /** Returns `header` for the line that ends it. */
  read(line: string, number: number): 'header' | undefined {
    const text = line.trim()
    this.#isBlank &&= text === ''
    if (this.stray !== undefined) return this.#readHeader(line, this.stray.text)
    if (text === '' || text.startsWith('#')) return undefined
    if (/^!?\//.test(text)) this.#readRule(text)
    else if (this.#isInBody) throw badRequest(notARule(text))
    // YAML may start with this line too, so a header can still follow.
    else if (text !== '---') {
      this.stray = { number, text }
      return this.#readHeader(line, text)
    }
    return undefined
  }

  takeHeader(): string {
    this.#isInBody = true
    return this.#header
  }

  end(): number {
    if (this.stray !== undefined) throw atLine(this.stray.number, notARule(this.stray.text))
    // A failed download must not replace a list, and lift its takedowns.
    if (this.#isBlank) throw badRequest('the denylist is empty: check the file, or remove the list instead')
    return this.#rules
  }

  #readHeader(line: string, first: string): 'header' | undefined {
    if (line.trimEnd() === '---') {
      this.stray = undefined
      return 'header'
    }
    if (/^!?\//.test(line)) throw badRequest(notARule(first))
    this.#header += `${line}\n`
    if (this.#header.length > HEADER_MAX) throw badRequest(`${notARule(first)} within ${HEADER_MAX} characters`)
    return undefined
  }

  #readRule(text: string): void {
    const rule = ruleOf(text)
    this.#isInBody = true
    this.#rules++
    if (rule.hashes === undefined && ++this.#pathRules > PATH_RULES_MAX)
      throw badRequest(`a list can have ${PATH_RULES_MAX} rules that are not double-hashed: split it`)
    for (const hash of rule.hashes ?? [])
      if (this.#functions.add(functionOf(hash)).size > HASH_FUNCTIONS_MAX)
        throw badRequest(`a list can use ${HASH_FUNCTIONS_MAX} hash functions: split it`)
    this.#onRule(rule)
  }
}

async function checkHeader(text: string): Promise<void> {
  const { parseDocument } = await import('yaml')
  // Duplicate keys would take quadratic time to find, and only the version matters.
  const document = parseDocument(text, { uniqueKeys: false, prettyErrors: false })
  const [error] = document.errors
  if (error !== undefined) throw badRequest(`the header that ends here is not valid YAML: ${error.message}`)
  if (!isObject(document.contents) || !('items' in document.contents))
    throw badRequest('the header that ends here has no fields, such as "version: 1"')
  const version = String(document.get('version') ?? 1)
  if (version !== '1')
    throw badRequest(`the header that ends here has version ${quoted(version)}, but only version 1 is supported`)
}

function ruleOf(line: string): Rule {
  const [item = '', ...hints] = line.split(/[ \t]+/)
  // No hint has a meaning here. But the rest of a path with a space must not pass for one.
  const comment = hints.findIndex((hint) => hint.startsWith('#'))
  const stray = (comment < 0 ? hints : hints.slice(0, comment)).find((hint) => !/^[^:=]+[:=]/.test(hint))
  if (stray !== undefined)
    throw badRequest(`${quoted(stray)} is not a hint such as key:value. Write a space in a path as %20`)
  if (item.length > PATH_MAX) throw badRequest(`the rule has ${item.length} characters: the maximum is ${PATH_MAX}`)
  const isAllowed = item.startsWith('!')
  const text = isAllowed ? item.slice(1) : item
  if (text.startsWith('//')) return { isAllowed, hashes: hashesOf(text.slice(2)) }
  if (text.includes('\ufffd')) throw badRequest(`${quoted(text)} is not valid UTF-8: save the list in that encoding`)
  const isPrefix = text.endsWith('*')
  const { root, rest: encoded } = splitPath(isPrefix ? text.slice(0, -1) : text)
  // The last name of a prefix may be a dot, which stands for the hidden files.
  const dot = isPrefix && text.endsWith('/.*') ? `${encoded === '' ? '' : '/'}.` : ''
  const rest = percentDecoded(encoded)
  if (rest === undefined) throw badRequest(`${quoted(encoded)} is not percent-encoded UTF-8: write % as %25`)
  return { isAllowed, path: { root, rest: rest + dot }, isPrefix }
}

const NO_DATA = new Uint8Array()

function hashesOf(text: string): readonly DoubleHash[] {
  if (/^[0-9a-f]{64}$/i.test(text)) {
    const legacy = { code: 'legacy', digest: Buffer.from(text, 'hex') } as const
    const modern = text.includes('0') ? undefined : multihashIn(text)
    return typeof modern === 'object' ? [legacy, modern] : [legacy]
  }
  const modern = multihashIn(text)
  if (typeof modern === 'object') return [modern]
  throw badRequest(`${quoted(text)} is neither a SHA-256 in hexadecimal nor a multihash in base58 (${modern})`)
}

/** Returns the reason if the text is not a multihash that can be computed. */
function multihashIn(text: string): DoubleHash | string {
  if (text.length > DOUBLE_HASH_MAX) return 'it is too long'
  try {
    if (text.length === 46 && text.startsWith('Qm')) return { code: 0x12, digest: cidToBytes(text).slice(2) }
    const { code, digest } = Digest.decode(base58btc.baseDecode(text))
    if (multihashOf(NO_DATA, code, digest.length) !== undefined) return { code, digest }
    return `the hash function 0x${code.toString(16)} with ${digest.length} bytes is not supported`
  } catch (err) {
    return errorText(err)
  }
}

/** Yields the lines in small batches, and yields to the event loop in between. Stops after a line that is too long. */
async function* linesOf(bytes: Bytes): AsyncGenerator<readonly string[]> {
  let pending = ''
  let isAfterCr = false
  for await (const piece of textOf(bytes)) {
    if (piece === '') continue
    const lines = (isAfterCr && piece.startsWith('\n') ? piece.slice(1) : piece).split(/\r\n?|\n/)
    isAfterCr = piece.endsWith('\r')
    lines[0] = pending + lines[0]
    pending = lines.pop() ?? ''
    yield lines
    if (pending.length > LINE_MAX) break
    await yieldToEventLoop()
  }
  yield [pending]
}

async function* textOf(bytes: Bytes): AsyncGenerator<string> {
  const [utf8, decoder] = [new Utf8Stream(), new TextDecoder()]
  for await (const chunk of bytes)
    for (let at = 0; at < chunk.length; at += SLICE_BYTES)
      yield decoder.decode(utf8.push(chunk.subarray(at, at + SLICE_BYTES)), { stream: true })
  yield decoder.decode(utf8.end())
}
