import { ClientError } from '../client-error.ts'
import { BaseCommand } from './base-command.ts'

export class Dashboard extends BaseCommand {
  static override summary = 'Print the URL of the dashboard'
  static override description = `
Every peer serves a web dashboard for the cluster. This command prints the
dashboard URL of the contacted peer.`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Dashboard)
    const { client, out } = await this.session(flags)
    const [{ id }, { peers }] = await Promise.all([client.id(), client.overview()])
    const [url] = peers.find(({ peer }) => peer === id)?.dashboards ?? []
    if (url === undefined)
      throw new ClientError(
        'dashboard',
        'the contacted peer does not serve a dashboard: enable api.restapi.dashboard in its service.json',
      )
    if (out.isJson) out.json(JSON.stringify({ url }))
    else this.log(url)
  }
}
