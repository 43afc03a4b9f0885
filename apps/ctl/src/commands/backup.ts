import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { Args, narrowStdout } from '@cluster/cli'
import { type BackupTrailer, errorText, isClusterError } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { requireRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

/** What Go peers lack, for `requireRoute`. */
const NO_BACKUPS = 'cannot create backups'

export class Backup extends BaseCommand {
  static override summary = 'Save the pinset of the running cluster to a file'
  static override description = `
This command writes a consistent snapshot of all pins, with their names and
options: one JSON object per line, and a checksum in the last line. The file is
created only once it is complete, and only you can read it. Use "-" to write to
standard output.

A pinset backup does not include the content, which stays in IPFS.

"ipfs-cluster-ctl restore" restores the pins, in this cluster or a new one.`
  static override argsUsage = '<file|->'
  static override args = { file: Args.string() }
  static override strict = true
  protected override printsValue = false

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Backup)
    const { checked } = await import('@cluster/runtime/backup')
    const { writeStream } = await import('@cluster/runtime/files')
    const { file } = args
    if (file === undefined) throw new ClientError('', 'need a file, or - for the standard output')
    this.printsValue = file === '-'
    if (file === '-') narrowStdout()
    const { client, out } = await this.session(flags)
    let trailer: BackupTrailer | undefined
    const content = async function* () {
      trailer = yield* checked(client.backup(), 'the response from the peer')
    }
    if (file === '-')
      return requireRoute(NO_BACKUPS, pipeline(Readable.from(content()), process.stdout, { end: false }))
    try {
      await requireRoute(NO_BACKUPS, writeStream(content(), file))
    } catch (err) {
      throw isClusterError(err) ? new ClientError(`writing ${file}`, errorText(err)) : err
    }
    if (trailer === undefined) return
    if (out.isJson) return out.json(JSON.stringify(trailer))
    // The backup is complete even if the status is unavailable.
    const status = await client.ready().catch(() => undefined)
    const asOf = status?.sync ? '' : ` as of log entry ${trailer.index}`
    out.line(`${trailer.pins} ${trailer.pins === 1 ? 'pin' : 'pins'}${asOf}: ${file}`)
  }
}
