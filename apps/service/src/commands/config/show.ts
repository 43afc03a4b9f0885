import { BaseCommand } from '../base-command.ts'

export class ConfigShow extends BaseCommand {
  static override summary = 'Shows the effective configuration and the source of each value'
  static override description = `
Lists every setting with its value and its source: the file, an environment
variable, or "default". Secrets are hidden.`

  async run(): Promise<void> {
    const { flags } = await this.parse(ConfigShow)
    const { configFor } = await import('../../follow/session.ts')
    const { shownValues } = await import('../../config/show.ts')
    const { during } = await import('../../failure.ts')
    const loaded = await during('loading configurations', () => configFor(this.session(flags)))
    for (const { key, value, origin } of shownValues(loaded)) process.stdout.write(`${key} = ${value}  (${origin})\n`)
  }
}
