import { Flags } from '@cluster/cli'
import { ROUTES } from '@cluster/interface/api'
import { ClientError } from '../client-error.ts'
import { terminalConfirm } from '../confirm.ts'
import { requireRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

export class FinalizeUpgrade extends BaseCommand {
  static override summary = 'Switch an upgraded cluster to the latest data format'
  static override description = `
Run this once all peers of a cluster with accounts are upgraded, and you no longer
need a rolling downgrade. From then on, a quota counts the blocks that the versions
of a name share only once. Earlier releases and Go peers can no longer be members.

The contacted peer first saves a pinset backup next to its data, and verifies it. If
that fails, or a member is down or too old, the cluster does not switch. On a
terminal, the command asks for confirmation. It is safe to repeat.`
  static override flags = { yes: Flags.boolean({ char: 'y', description: 'Switch without asking' }) }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(FinalizeUpgrade)
    const { client, out } = await this.session(flags)
    const confirm = flags.yes ? undefined : terminalConfirm()
    if (confirm !== undefined && !(await confirm('Switch to the latest data format? This cannot be undone.')))
      throw new ClientError('', 'cancelled: nothing was changed')
    // Go peers lack the route.
    const result = await requireRoute('cannot finalize an upgrade', client.finalizeUpgrade())
    out.value(result, ROUTES.finalizeUpgrade.answer.codec, ({ hasSwitched, backup }) =>
      hasSwitched
        ? `The cluster now has the latest data format.${backup && ` Pinset backup on the contacted peer: ${backup}`}`
        : 'The cluster already has the latest data format.',
    )
  }
}
