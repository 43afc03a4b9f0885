import type { ExitCode } from '../exit-codes.ts'
import { BaseCommand } from './base-command.ts'

export class Doctor extends BaseCommand {
  static override summary = 'Diagnoses problems with this peer and suggests fixes'
  static override description = `
Checks files, identity, secret, ports, addresses, quorum, IPFS and the clock
without changing anything. It is safe to run while the peer is running.

Each line starts with PASS, WARN or FAIL. The exit code is 0 unless a check fails.
A cluster without a quorum is a failure. A stopped peer counts itself as up.`

  async run(): Promise<ExitCode> {
    const { flags } = await this.parse(Doctor)
    const { runDoctor } = await import('../doctor/run-doctor.ts')
    return runDoctor(this.session(flags), (line) => process.stdout.write(`${line}\n`))
  }
}
