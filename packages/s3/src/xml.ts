import { type Clock, errorText } from '@cluster/interface'
import { pause, Semaphore } from '@cluster/runtime'
import { parseXml, XmlElement } from '@rgrove/parse-xml'
import Builder from 'fast-xml-builder'
import { notImplemented, quoted, S3Error } from './errors.ts'

export const XML_BYTES_MAX = 4 << 20
/** Tags, entities and attributes. It bounds the time of parsing. A list of 10,000 parts with checksums has 120,000. */
const MARKUP_MAX = 200_000
/** A larger body waits for its turn. */
const QUICK_BYTES = 64 << 10

export const XML_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n'
const NAMESPACE = 'http://s3.amazonaws.com/doc/2006-03-01/'

/** An array repeats its element, and `undefined` leaves it out. */
export interface XmlFields {
  readonly [name: string]: string | number | boolean | undefined | XmlFields | readonly XmlFields[]
}

/** Besides markup, the characters that a parser would change or drop, such as a carriage return. */
const SPECIAL = /[&<>"\p{Cc}\u2028\u2029\ufffe\uffff]/gu
const ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }
const escaped = (char: string): string => ENTITIES[char] ?? `&#x${char.charCodeAt(0).toString(16)};`

const builder = new Builder({
  ignoreAttributes: false,
  processEntities: false,
  tagValueProcessor: (_name, value) => (typeof value === 'string' ? value.replace(SPECIAL, escaped) : value),
})

/** Encodes a document, without its declaration. As in S3, an error has no namespace. */
export const encodeXml = (root: string, fields: XmlFields): string =>
  builder.build({ [root]: root === 'Error' ? fields : { '@_xmlns': NAMESPACE, ...fields } })

export const malformedXml = (why: string): S3Error => new S3Error('MalformedXML', `the XML body is not valid: ${why}`)

const hasTooMuchMarkup = (text: string): boolean => !text.matchAll(/[<&=]/g).drop(MARKUP_MAX).next().done

/** Returns the root element, which must have this name. The parser keeps white space, and expands no entities of a DTD. */
export function decodeXml(bytes: Uint8Array, name: string): XmlElement {
  let root: XmlElement | null
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    if (hasTooMuchMarkup(text)) throw new Error(`it has more than ${MARKUP_MAX} tags, entities and attributes`)
    // XML prescribes this. The parser would do it too, but with a copy of the whole text for each carriage return.
    root = parseXml(text.replace(/\r\n?/g, '\n')).root
  } catch (err) {
    // The parser calls itself for each level.
    if (err instanceof RangeError) throw malformedXml('its elements are nested too deeply')
    throw malformedXml(quoted(errorText(err).split('\n', 1)[0] ?? ''))
  }
  if (root?.name !== name) throw malformedXml(`its root must be <${name}>`)
  return root
}

const turns = new Semaphore(1)

/** Like `decodeXml`. Large bodies take turns, with a rest after each, so that together they cannot cause an election. */
export async function decodeXmlInTurn(clock: Clock, bytes: Uint8Array, name: string): Promise<XmlElement> {
  if (bytes.length <= QUICK_BYTES) return decodeXml(bytes, name)
  return turns.run(async () => {
    const startedAt = clock.monotonic()
    try {
      return decodeXml(bytes, name)
    } finally {
      await pause(clock, clock.monotonic() - startedAt)
    }
  })
}

/** The child elements. One with another name may ask for something, so it is refused. */
export function childrenOf(parent: XmlElement, names: readonly string[]): XmlElement[] {
  const children = parent.children.filter((child) => child instanceof XmlElement)
  const unknown = children.find(({ name }) => !names.includes(name))
  if (unknown !== undefined) throw notImplemented(`the element ${quoted(unknown.name)} in <${parent.name}>`)
  return children
}

/** The text of each child element, by its name. */
export function fieldsOf(parent: XmlElement, names: readonly string[]): ReadonlyMap<string, string> {
  const fields = new Map<string, string>()
  for (const child of childrenOf(parent, names)) {
    if (fields.has(child.name)) throw malformedXml(`<${parent.name}> has more than one <${child.name}>`)
    childrenOf(child, [])
    fields.set(child.name, child.text)
  }
  return fields
}
