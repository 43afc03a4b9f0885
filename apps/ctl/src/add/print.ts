import { crc32 } from 'node:zlib'
import type { AddedOutput } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { escapeForTerminal } from '../format/escape.ts'
import { addedText } from '../format/text.ts'
import type { Output } from '../output.ts'
import type { StatusLine } from '../status-line.ts'

/**
 * Prints the added items, either as they arrive or all at the end. Returns the last item, which is the root. `printed`
 * keeps a checksum of each, so that another attempt at the same upload does not repeat them.
 */
export async function printAdded(
  added: AsyncIterable<AddedOutput>,
  out: Output,
  line: StatusLine,
  { quiet, quieter, 'no-stream': noStream }: { quiet: boolean; quieter: boolean; 'no-stream': boolean },
  printed: number[] = [],
): Promise<AddedOutput | undefined> {
  const { codec } = ROUTES.add.answer
  const text = (item: AddedOutput) => (quiet || quieter ? (item.cid ?? '') : addedText(item))
  const buffered: AddedOutput[] = []
  let last: AddedOutput | undefined
  let index = 0
  for await (const item of added) {
    last = item
    if (noStream && !quieter) buffered.push(item)
    else if (!quieter) {
      const checksum = crc32(`${item.cid} ${item.name}`)
      const isRepeated = printed[index] === checksum
      printed[index++] = checksum
      if (isRepeated) continue
      line.clear()
      await out.item(item, codec, text)
    }
  }
  line.clear()
  if (quieter && last !== undefined) buffered.push(last)
  if (noStream && out.isJson) out.json(`[${buffered.map((item) => codec.encode(item)).join()}]`)
  else for (const item of buffered) await out.item(item, codec, text)
  if (last?.kept !== undefined) process.stderr.write(`${escapeForTerminal(last.kept)}\n`)
  return last
}
