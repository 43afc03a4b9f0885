import type { CidText, Pin } from '@cluster/interface'
import { pinsOfBackup } from '@cluster/pinset'
import type { MirrorSource } from '@cluster/pinset/import-plan'
import { withTrailer } from '@cluster/runtime/backup'
import type { World } from './world.ts'

/** A complete backup, and the pins that it contains. */
export interface Input {
  readonly text: string
  readonly pins: ReadonlyMap<CidText, Pin>
}

export async function* streamOf<T>(items: Iterable<T>): AsyncGenerator<T> {
  yield* items
}

/**
 * Streams the text in small chunks, so that a buggy command could act on the start of a backup before it has seen the
 * end.
 */
export const uploadOf = (text: string): AsyncIterable<Uint8Array> =>
  streamOf((text.match(/.{1,300}/gs) ?? []).map((chunk) => Buffer.from(chunk)))

export async function inputOf(text: string): Promise<Input> {
  const pins = (await Array.fromAsync(pinsOfBackup(uploadOf(text), 'the input'))).flat()
  return { text, pins: new Map(pins.map((pin) => [pin.cid, pin])) }
}

const linesOf = (text: string): readonly string[] => text.match(/.*\n/g) ?? []

/**
 * Builds a backup of another cluster. That cluster has no peers in common with the simulated one, but pins a few of the
 * same CIDs under other names.
 */
export async function foreignBackup({ random }: World, { text }: Input): Promise<Input> {
  const lines = linesOf(text)
    .slice(0, -1)
    .filter(() => random.chance(0.25))
    .map((line) => `${JSON.stringify({ ...JSON.parse(line), name: 'foreign', allocations: [] })}\n`)
  const facts = { cluster: 'another', index: 7, time: '2020-01-01T00:00:00.000Z' }
  return inputOf((await Array.fromAsync(withTrailer(streamOf(lines), facts))).join(''))
}

/** Truncates a backup, or corrupts it in a way that leaves each line valid. */
export function corrupted({ random, isScripted }: World, { text }: Input): string {
  // Only the checksum reveals this change.
  const renamed = text.replace('"name":"', '"name":"x')
  if (isScripted) return renamed
  const lines = linesOf(text)
  const at = random.int(0, lines.length - 1) % lines.length
  const corruptedText = random.pick([
    () => text.slice(0, random.int(0, text.length - 3)),
    () => lines.slice(0, at).join(''),
    () => lines.toSpliced(at, 1).join(''),
    () => renamed,
  ])()
  return corruptedText === text ? '' : corruptedText
}

/** A fake source for `mirror` that serves the given pins. If `isCut` is set, it silently truncates its list of pins. */
export function serverOf({ random, isScripted }: World, { pins }: Input, isCut: boolean): MirrorSource {
  const cut = () => (isScripted ? pins.size - 1 : random.int(0, pins.size))
  const listed = [...pins.values()].slice(0, isCut ? cut() : pins.size)
  return {
    pins: () => streamOf(listed.map((value, i) => ({ at: `line ${i + 1}`, value }))),
    has: async (cid) => pins.has(cid),
  }
}
