/** Tells the user when pinning a CID again has replaced the options of its pin. */

import type { RestoredPin } from '@cluster/interface'
import type { Transport } from '@cluster/rest-api/client'
import { escapeForTerminal } from './format/escape.ts'
import { countOf } from './format/human.ts'

/** See docs/reference/apis.md#overwritten-options. */
const FIELD = 'x-cluster-overwritten'

function warn(subject: string, options: Iterable<string>, operation: string | undefined): void {
  const lines = [
    `warning: replaced options of ${subject}: ${[...options].join(', ')}. "pin edit" changes only the options that you give.`,
    ...(operation ? [`To get them back: ipfs-cluster-ctl undo ${operation}`] : []),
  ]
  process.stderr.write(`${lines.map(escapeForTerminal).join('\n')}\n`)
}

/** Covers every command that writes single pins. */
export const warningOfOverwrites =
  (transport: Transport): Transport =>
  async (request) => {
    if (request.method !== 'POST') return transport(request)
    const response = await transport({ ...request, headers: { ...request.headers, [FIELD]: 'report' } })
    async function* body(): AsyncGenerator<Uint8Array> {
      yield* response.body
      for (const entry of (response.trailer(FIELD)[0] ?? response.header(FIELD))?.split(', ') ?? []) {
        const [cid, options = '', operation] = entry.split(' ')
        warn(`the existing pin ${cid}`, options.split('+'), operation)
      }
    }
    return { ...response, body: body() }
  }

/** Passes on the results of pinning a list, and warns once. */
export async function* withOverwriteWarning(steps: AsyncIterable<RestoredPin>): AsyncGenerator<RestoredPin> {
  const options = new Set<string>()
  let count = 0
  let operation: string | undefined
  for await (const step of steps) {
    yield step
    if (step.change !== 'change' || step.error !== '' || ['', 'allocations', 'mode'].includes(step.what)) continue
    count++
    operation ??= step.operation
    for (const option of step.what.split(', ')) options.add(option)
  }
  if (count > 0) warn(countOf(count, 'existing pin'), options, operation)
}
