import { createReadStream } from 'node:fs'
import type { Readable, Writable } from 'node:stream'
import { decodePinRecord, differencesOf, PinTextReader, pinsOfBackup } from '@cluster/core'
import { errorText, isClusterError, type Logger, type Pin } from '@cluster/interface'
import { checkBackup } from '@cluster/runtime/backup'
import type { Session } from '../commands/base-command.ts'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { during } from '../failure.ts'
import { Prompt } from '../prompt.ts'
import { exportedLines } from './export.ts'
import { importState } from './import.ts'
import { withStoppedPeer } from './with-peer.ts'

export interface RestoreCommand {
  session: Session
  file: string
  isDryRun: boolean
  say(text: string): void
  input: Readable
  output: Pick<Writable, 'write'>
}

/** Tells what a backup changes, and then replaces the state of a stopped peer by it. */
export async function runRestore({ session, file, isDryRun, say, input, output }: RestoreCommand): Promise<void> {
  const { logger } = session
  const { pins, time } = await during('reading the backup', () => checkBackup(createReadStream(file), file))
  await withStoppedPeer(session, say, async (peer) => {
    const counts = { added: 0, changed: 0, removed: 0 }
    try {
      for await (const { what, line } of planOf(peer, file, logger)) {
        counts[what]++
        if (isDryRun) output.write(`${line}\n`)
      }
      const { added, changed, removed } = counts
      output.write(`the backup of ${time} has ${pins} pins: ${added} added, ${changed} changed, ${removed} removed\n`)
    } catch (err) {
      // A state that cannot be read is no obstacle: it may be the reason for the restore.
      if (!isClusterError(err)) throw err
      output.write(`the backup of ${time} has ${pins} pins. The present state cannot be read: ${errorText(err)}\n`)
    }
    if (isDryRun) return
    const prompt = new Prompt(input, output)
    const question = 'The pinset (state) of this peer will be replaced. Continue? [y/n]:'
    const goOn = session.force || (await prompt.confirm(question))
    await prompt.close()
    if (!goOn) return
    const overrides = { replicationFactorMin: 0, replicationFactorMax: 0, allocations: [] }
    const request = { peer, input: createReadStream(file), name: file, overrides, allowEmpty: true, logger }
    const count = await during('restoring state', () => importState(request))
    logger.info(`state restored: ${count} pins. Start this peer, and let the others join it`)
  })
}

async function* planOf(peer: LoadedPeer, file: string, logger: Logger) {
  const backup = pinsOfBackup(createReadStream(file), file)
  for await (const differences of differencesOf(pinsNow(peer, logger), backup)) {
    for (const { stored, wanted, keys } of differences) {
      const pin = wanted ?? stored
      if (pin === undefined) continue
      const what = stored === undefined ? 'added' : wanted === undefined ? 'removed' : 'changed'
      const name = pin.name === '' ? '' : ` | ${pin.name}`
      yield {
        what,
        line: `${what.padEnd(7)} ${pin.cid}${name}${keys.length === 0 ? '' : ` (${keys.join(', ')})`}`,
      } as const
    }
  }
}

async function* pinsNow(peer: LoadedPeer, logger: Logger): AsyncGenerator<readonly Pin[]> {
  const reader = new PinTextReader({ file: 'the present state' })
  for await (const text of exportedLines(peer, logger))
    yield reader.read(Buffer.from(text)).map((record) => decodePinRecord(record))
}
