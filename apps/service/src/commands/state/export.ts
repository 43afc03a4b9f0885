import { Flags } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateExport extends BaseCommand {
  static override summary = 'save the state to a JSON file'
  static override description = `
Writes the pinset of this stopped peer, one JSON object a line, to a file or to
the standard output.

If the peer does not start because its log or a snapshot is damaged, and there
are no other peers to get the pins from, --damaged saves the pins that its
pinset still has. "state cleanup" and "state import" then make a new cluster.`

  static override flags = {
    file: Flags.string({ char: 'f', default: '', description: 'writes to an output file' }),
    damaged: Flags.boolean({ description: 'do without a log that is damaged' }),
  }

  /** In this command, `-f` is the file. */
  static override baseFlags = {
    ...BaseCommand.baseFlags,
    force: Flags.boolean({ hidden: true, description: 'accepted, does nothing' }),
  }

  async run(): Promise<void> {
    const { flags } = await this.parse(StateExport)
    const session = this.session(flags)
    const { Readable } = await import('node:stream')
    const { pipeline } = await import('node:stream/promises')
    const { writeStream } = await import('@cluster/runtime/files')
    const { during } = await import('../../failure.ts')
    const { exportedLines } = await import('../../state/export.ts')
    const { withStoppedPeer } = await import('../../state/with-peer.ts')
    await withStoppedPeer(session, this.say, async (peer) => {
      const lines = exportedLines(peer, session.logger, { withoutLog: flags.damaged })
      await during('exporting state', () =>
        flags.file === ''
          ? pipeline(Readable.from(lines), process.stdout, { end: false })
          : writeStream(lines, flags.file),
      )
    })
    session.logger.info('state successfully exported')
  }
}
