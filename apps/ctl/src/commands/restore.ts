import { createReadStream } from 'node:fs'
import { Args, Flags } from '@cluster/cli'
import { type BackupFacts, errorText } from '@cluster/interface'
import { ROUTES } from '@cluster/rest-api/contract'
import { checkBackup } from '@cluster/runtime/backup'
import { ClientError, Ended, EXIT } from '../client-error.ts'
import { restoredText, restoreSummary } from '../format/restored.ts'
import { BaseCommand } from './base-command.ts'

export class Restore extends BaseCommand {
  static override summary = 'Make the pinset of the running cluster what a backup says'
  static override description = `
This command reads a file of "ipfs-cluster-ctl backup". Pins that are missing are
added, and those with other options are changed back. Pins that the backup does
not have stay, unless --remove is given: their content may be lost then.

Try --dry-run first, which lists all of this and changes nothing. The command may
be repeated at any time, and goes on where it was interrupted.

In a new cluster, pins go to its own peers. Their IPFS fetches the content, so
some IPFS node must still have it.`
  static override argsUsage = '<file>'
  static override args = { file: Args.string() }
  static override flags = {
    'dry-run': Flags.boolean({ description: 'List what would be added, changed and removed, and change nothing' }),
    remove: Flags.boolean({ description: 'Unpin what is not in the backup' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Restore)
    const { file } = args
    if (file === undefined) throw new ClientError('', 'need a file')
    const { client, out } = await this.session(flags)
    // The whole file is checked first, so that a damaged backup changes nothing.
    const facts = await factsOf(file)
    const isDryRun = flags['dry-run']
    const counts = { add: 0, change: 0, remove: 0, keep: 0, failed: 0 }
    for await (const pin of client.restore(createReadStream(file), { isDryRun, removesOthers: flags.remove })) {
      counts[pin.error === '' ? pin.change : 'failed']++
      if (isDryRun || pin.error !== '') await out.item(pin, ROUTES.restore.answer.codec, restoredText)
    }
    if (out.isJson) out.json(JSON.stringify(counts))
    else out.line(restoreSummary(facts, counts, isDryRun))
    if (counts.failed > 0) throw new Ended(EXIT.client)
  }
}

async function factsOf(file: string): Promise<BackupFacts> {
  try {
    return await checkBackup(createReadStream(file), file)
  } catch (err) {
    throw new ClientError('reading the backup', errorText(err))
  }
}
