import type { ExitCode } from '../../exit-codes.ts'
import { BaseCommand } from '../base-command.ts'

export class ConfigCheck extends BaseCommand {
  static override summary = 'Validates service.json before a start or a reload'
  static override description = `
Checks the file, the CLUSTER_* environment variables and the TLS certificates
without changing anything. "doctor" also checks ports, peers and IPFS.

Each line starts with PASS, WARN or FAIL. The exit code is 0 unless a check fails.`

  async run(): Promise<ExitCode> {
    const { flags } = await this.parse(ConfigCheck)
    const { systemClock } = await import('@cluster/runtime')
    const { checkConfig, checkTls } = await import('../../doctor/files.ts')
    const { clashOf } = await import('../../config/listeners.ts')
    const { fail, findingLine } = await import('../../doctor/finding.ts')
    const { EXIT } = await import('../../exit-codes.ts')
    const { value, findings } = await checkConfig(this.session(flags))
    const all = [...findings, ...(value === undefined ? [] : await checkTls(value, systemClock.now()))]
    const clash = value && clashOf(value.config)
    if (clash) all.push(fail('port', `${clash.what}: ${clash.address} is used twice`, 'change one of the two ports'))
    for (const finding of all) process.stdout.write(`${findingLine(finding)}\n`)
    return all.some(({ level }) => level === 'FAIL') ? EXIT.config : EXIT.ok
  }
}
