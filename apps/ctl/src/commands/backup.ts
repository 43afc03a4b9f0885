import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { Args } from '@cluster/cli'
import { type BackupTrailer, errorText, isClusterError } from '@cluster/interface'
import { checked } from '@cluster/runtime/backup'
import { writeStream } from '@cluster/runtime/files'
import { ClientError } from '../client-error.ts'
import { BaseCommand } from './base-command.ts'

export class Backup extends BaseCommand {
  static override summary = 'Save the pinset of the running cluster to a file'
  static override description = `
This command writes all pins, with their names and options, as they were at one
moment: a JSON object in each line, and a checksum in the last one. The file
appears when it is complete. For "-" it goes to the standard output.

It does not contain the content: that stays in IPFS.

"ipfs-cluster-ctl restore" brings the pins back, in this cluster or a new one.`
  static override argsUsage = '<file|->'
  static override args = { file: Args.string() }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Backup)
    const { file } = args
    if (file === undefined) throw new ClientError('', 'need a file, or - for the standard output')
    const { client, out } = await this.session(flags)
    let facts: BackupTrailer | undefined
    const content = async function* () {
      facts = yield* checked(client.backup(), 'what the peer has sent')
    }
    if (file === '-') return pipeline(Readable.from(content()), process.stdout, { end: false })
    try {
      await writeStream(content(), file)
    } catch (err) {
      throw isClusterError(err) ? new ClientError(`writing ${file}`, errorText(err)) : err
    }
    if (facts === undefined) return
    if (out.isJson) out.json(JSON.stringify(facts))
    else out.line(`${facts.pins} ${facts.pins === 1 ? 'pin' : 'pins'} as of log entry ${facts.index}: ${file}`)
  }
}
