// biome-ignore-all lint/style/noRestrictedImports: reads printed pins

import { type Pin, withRequesters } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { cidOf, isCidLike } from './cid-search.ts'
import type { Layout } from './layout.ts'
import { holdsCid, KINDS, passedOver, readPin } from './record-pins.ts'

const CTL_PIN_LS =
  /^(?<cid>\S+) \| (?<name>.*?) ?\| (?<type>[A-Z-]+) \| Repl\. Factor: (?<min>-?\d+)(?:--(?<max>-?\d+))? \| Allocations: \[(?<peers>[^\]|]*)\] \| (?<depth>Direct|Recursive)(?<rest>.*)$/
const KUBO_PIN_LS = /^(?<cid>\S+) +(?<mode>recursive|direct|indirect(?= *$| through ))(?: +(?<name>.*))?$/
/** Among lines of another form, "direct flights.pdf" is a name. Reading it as a mode would leave content unpinned. */
const STRAY_PIN_LS = /^(?<cid>\S+) +(?<mode>recursive|(?:in)?direct$)(?: +(?<name>.*))?$/
const KUBO_ADD = /^added (?<cid>\S+)(?: (?<name>.*))?$/
const REMOTE_LS = /^(?<cid>[^\s,;]+)(?<mark>[\s,;])\s*(?:queued|pinning|pinned|failed)(?:\k<mark>\s*(?<name>.*))?$/

/** Removes the quotes that a spreadsheet puts around a cell. */
export const unquoted = (text: string): string => /^"((?:[^"]|"")*)"$/.exec(text)?.[1]?.replaceAll('""', '"') ?? text

const fieldsOf = (pattern: RegExp, line: string) => {
  const fields = pattern.exec(line)?.groups
  return fields !== undefined && isCidLike(fields.cid ?? '') ? fields : undefined
}

export const isProgramOutput = (line: string): boolean =>
  [CTL_PIN_LS, KUBO_PIN_LS, KUBO_ADD].some((pattern) => fieldsOf(pattern, line) !== undefined)

/** Words such as "failed" also start names, so this decides the format only if it holds for every line. */
export const hasRemoteStatus = (line: string): boolean => fieldsOf(REMOTE_LS, line.replaceAll('"', '')) !== undefined

export const hasKuboMode = (line: string): boolean => fieldsOf(KUBO_PIN_LS, unquoted(line).trim()) !== undefined

/** What all lines at the start of the input have in common. */
export interface LineStyle {
  readonly hasStatus?: boolean
  readonly hasMode?: boolean
}

function note(layout: Layout, format: string, ...columns: readonly string[]): void {
  layout.formats.add(format)
  for (const column of ['cid', ...columns]) layout.columns.add(column)
}

function ctlPin(at: string, fields: Readonly<Record<string, string | undefined>>, layout: Layout): Read<Pin> {
  const { cid = '', name, type = '', min, max = min, peers = '', depth = '', rest = '' } = fields
  note(layout, 'ipfs-cluster-ctl pin ls', 'name', 'mode', 'replication factors', 'allocations', 'expiry')
  if (rest.includes('Metadata: yes'))
    layout.warn('the text of `pin ls` has no metadata: to import it, save `ipfs-cluster-ctl --enc=json pin ls`')
  // Windows saves the ∞ of a permanent pin in many ways, but never with a digit.
  const expiry = /Exp: (\d[^|]*)/.exec(rest)?.[1]?.trim()
  const pin = readPin(at, cid, {
    name,
    type: type.replace('-DIRECT', '').toLowerCase(),
    mode: depth.toLowerCase(),
    replication_factor_min: Number(min),
    replication_factor_max: Number(max),
    allocations: peers.split(' ').filter((peer) => peer !== '' && peer !== 'everywhere'),
    expire_at: expiry && `${expiry.replace(' ', 'T')}Z`,
  })
  const [, also, names] = /\| (?:(Also) r|R)equested by: ([^|]+)/.exec(rest) ?? []
  if (names === undefined || !('value' in pin)) return { ...pin, isPrinted: true }
  // The text has the combined options, which must not replace those of the administrator's own pin.
  const value = withRequesters(pin.value, names.trim().split(', '), also ? pin.value : undefined)
  return { ...pin, value, isPrinted: true, keepsExisting: true }
}

/** Reads a line of a list, or of the output of a program. */
export function linePins(at: string, line: string, style: LineStyle, layout: Layout): readonly Read<Pin>[] {
  const ctl = fieldsOf(CTL_PIN_LS, line)
  if (ctl !== undefined) return [ctlPin(at, ctl, layout)]
  if (line.includes('| Repl. Factor:'))
    return [{ at, cid: line.split(' ', 1)[0], why: 'unreadable line of `pin ls`: save it with --enc=json' }]
  const programs = {
    'ipfs pin ls': style.hasMode ? KUBO_PIN_LS : STRAY_PIN_LS,
    'ipfs add': KUBO_ADD,
    ...(style.hasStatus && { 'ipfs pin remote ls': REMOTE_LS }),
  }
  for (const [format, pattern] of Object.entries(programs)) {
    const { cid, name = '', mode } = fieldsOf(pattern, line) ?? {}
    if (cid === undefined) continue
    note(layout, format, ...(mode ? ['mode'] : []), 'name')
    // `ipfs add` prints the CID in place of the name of its standard input.
    const pin = readPin(at, cid, { mode, name: name === cid || mode === 'indirect' ? '' : name })
    return [pin, ...passedOver(at, name, [cid], IN_TEXT)]
  }
  const words = line.replace(/^[-*\u2022]\s+/, '').split(/([\s,;|]+)/)
  const isListed = (word: string) => holdsCid(['', word])
  const name = words
    .filter((word) => !isListed(word))
    .join('')
    .replaceAll(/^[\s,;|]+|(?<![\s,;|])[\s,;|]+$/g, '')
  const cids = words.filter(isListed)
  return cellPins(at, cids.length === 0 ? [line] : [...cids, unquoted(name)], false, layout, 'list')
}

const IN_TEXT = 'not pinned, because it is part of a text: give it a line of its own, or use a table with titles'

/** Reads a row without titles. Every CID is pinned, and the first other cell is the name. */
export function cellPins(
  at: string,
  row: readonly string[],
  hasStatus: boolean,
  layout: Layout,
  format: string,
): readonly Read<Pin>[] {
  const cells = row.map((value, i) => ({ value, column: `column ${i + 1}`, isCid: holdsCid(['', value]) }))
  const cids = new Map(cells.filter(({ isCid }) => isCid).map(({ value }) => [cidOf(value) ?? value, value]))
  const others = cells.filter(({ isCid, value }) => !isCid && value !== '')
  if (cids.size === 0) return [readPin(at, row.find((cell) => cell !== '') ?? '', {})]
  if (hasStatus) others.shift()
  const mode = cells[0]?.isCid && KINDS.includes(others[0]?.value) ? others.shift()?.value : undefined
  // A number beside a text is a row number or a size.
  const name = others.find(({ value }) => !/^\d+$/.test(value)) ?? others[0]
  note(layout, hasStatus ? 'ipfs pin remote ls' : format, ...(mode ? ['mode'] : []), ...(name ? ['name'] : []))
  layout.ignore(others.filter((cell) => cell !== name).map(({ column }) => column))
  return [
    ...cids.values().map((cid) => readPin(at, cid, { mode, name: name?.value })),
    ...passedOver(at, others.map(({ value }) => value).join(' '), [...cids.values()], IN_TEXT),
  ]
}
