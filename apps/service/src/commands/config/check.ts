import type { ExitCode } from '../../exit-codes.ts'
import { BaseCommand } from '../base-command.ts'

export class ConfigCheck extends BaseCommand {
  static override summary = 'Validates service.json before a start or a reload'
  static override description = `
Checks the file, the environment variables, the identity, the TLS certificates, the
listen addresses and the paths as the daemon does, without changing anything. Run it
as the daemon's user; the daemon may be running. Without an identity, listen
addresses and data directories that do not suit this machine are only warnings.
"doctor" also checks the data, free ports, peers and IPFS.

Each line starts with PASS, WARN or FAIL. The exit code is 0 unless a check fails.`

  async run(): Promise<ExitCode> {
    const { flags } = await this.parse(ConfigCheck)
    const { configFindings } = await import('../../doctor/config-check.ts')
    const { findingLine } = await import('../../doctor/finding.ts')
    const { EXIT } = await import('../../exit-codes.ts')
    const all = await configFindings(this.session(flags))
    for (const finding of all) process.stdout.write(`${findingLine(finding)}\n`)
    return all.some(({ level }) => level === 'FAIL') ? EXIT.config : EXIT.ok
  }
}
