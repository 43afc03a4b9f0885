/** The names of named pins are not in the pinset, so the APIs add them to the pins and statuses that they return. */

import type { Pin } from './pin.ts'
import { PinKey } from './pin-kinds.ts'
import { finderOf } from './search-text.ts'

type Named = Pick<Pin, 'name' | 'metadata'>

/** Adds the names of the named pins that have the CID as a version. An unnamed pin shows the first. */
export function withNamedPins<T extends Named>(pin: T, names: readonly string[]): T {
  const [first] = names
  if (first === undefined || names.every((name) => name === pin.name)) return pin
  const metadata = { ...pin.metadata, [PinKey.namedPins]: JSON.stringify(names) }
  if (pin.name !== '') return { ...pin, metadata }
  return { ...pin, name: first, metadata: { ...metadata, [PinKey.borrowedName]: first } }
}

/** Reverts `withNamedPins`. Call it before storing a pin that an API has returned. A name that was changed since stays. */
export function withoutNamedPins<T extends Named>(pin: T): T {
  if (pin.metadata[PinKey.namedPins] === undefined) return pin
  const { [PinKey.namedPins]: _, [PinKey.borrowedName]: borrowed, ...metadata } = pin.metadata
  return { ...pin, name: pin.name === borrowed ? '' : pin.name, metadata }
}

function namedPinsOf({ metadata }: Named): readonly string[] {
  const text = metadata[PinKey.namedPins]
  if (text === undefined) return []
  try {
    const names: unknown = JSON.parse(text)
    return Array.isArray(names) ? names.filter((name) => typeof name === 'string') : []
  } catch {
    // Go peers and releases before 1.1.0 let a user store anything under the key.
    return []
  }
}

/** The pin's own name, and those of the named pins that have it as a version. */
export const pinNamesOf = (pin: Named): readonly string[] =>
  [...new Set([pin.name, ...namedPinsOf(pin)])].filter((name) => name !== '')

/** Whether the pin, or one of its named pins, has exactly this name. */
export const pinHasName = (pin: Named, name: string): boolean => pin.name === name || namedPinsOf(pin).includes(name)

/** Their values repeat the CID, and many pins have the same. Only the whole key finds them. */
const CLUSTER_KEYS: ReadonlySet<string> = new Set(Object.values(PinKey))

/** The first characters of a CID only tell its format, and the next one has few values. A search needs some more. */
const shortestStartOf = (cid: string): number => (cid.startsWith('Qm') ? 6 : Math.min(cid.length, 10))

/** Whether the text is part of a name, a file name or a user's metadata, or the beginning of the CID, in any case. */
export function pinHasText(pin: Named & Pick<Pin, 'cid'>, text: string): boolean {
  const part = text.toLowerCase()
  if (part.length >= shortestStartOf(pin.cid) && pin.cid.toLowerCase().startsWith(part)) return true
  if (Object.hasOwn(pin.metadata, part)) return true
  const metadata = Object.entries(pin.metadata).filter(([key]) => !CLUSTER_KEYS.has(key))
  const files = [PinKey.fileName, PinKey.fileList].flatMap((key) => pin.metadata[key]?.split('/') ?? [])
  return [pin.name, ...namedPinsOf(pin), ...files, ...metadata.flat()].some(finderOf(text))
}
