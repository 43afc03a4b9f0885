import {
  type CidText,
  isRecord,
  type Pin,
  PinKey,
  type PinListOptions,
  pinMarks,
  RECORD_KINDS,
} from '@cluster/interface'

type List<T> = (options: PinListOptions) => AsyncIterable<readonly T[]>

async function recordsAfter(list: List<Pin>, after: CidText | undefined): Promise<number> {
  let count = 0
  for (const kind of RECORD_KINDS)
    for await (const pins of list({ criteria: { metadata: [[PinKey.recordKind, kind]] }, ...(after && { after }) }))
      count += pins.filter((pin) => isRecord(pin) && pinMarks(pin).recordKind === kind).length
  return count
}

/**
 * Lists the pinset as if it had no records, so that pages by offset do not overlap. The pinset skips pins without reading
 * them, so the records among those are counted through the index, and as many further pins are skipped.
 */
export async function* withoutRecords<T extends Pin>(
  list: List<T>,
  options: PinListOptions,
): AsyncGenerator<readonly T[]> {
  let left: number | undefined
  for await (const chunk of list(options)) {
    const [first] = chunk
    if (first === undefined) continue
    left ??= (await recordsAfter(list, options.after)) - (await recordsAfter(list, first.cid)) - Number(isRecord(first))
    const pins = chunk.filter((pin) => !isRecord(pin))
    yield pins.slice(Math.max(left, 0))
    left -= pins.length
  }
}
