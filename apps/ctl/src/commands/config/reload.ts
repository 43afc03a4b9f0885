import type { ConfigReload } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { escapeError } from '../../format/escape.ts'
import { BaseCommand } from '../base-command.ts'

export class ConfigReloadCommand extends BaseCommand {
  static override summary = 'Reload the service.json of the contacted peer'
  static override description = `
This command prints which changes were applied and which need a restart. If the
file is invalid, nothing changes.

API users, CORS settings, certificates, replication factors, intervals and tags can
be changed at run time. Use "ipfs-cluster-service config check" to validate the
file first.`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(ConfigReloadCommand)
    const { client, out } = await this.session(flags)
    const reload = await client.reloadConfig()
    out.value(reload, ROUTES.reloadConfig.answer.codec, reloadText)
    for (const warning of reload.warnings ?? []) process.stderr.write(`warning: ${escapeError(warning)}\n`)
  }
}

const reloadText = ({ changed, restart }: ConfigReload): string =>
  [
    ...(changed.length + restart.length === 0 ? ['nothing has changed'] : []),
    ...changed.map(({ key, what }) => `changed: ${key} ${what}`),
    ...restart.map(({ key, what }) => `needs a restart: ${key} ${what}`),
  ].join('\n')
