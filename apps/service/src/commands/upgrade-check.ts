import type { ExitCode } from '../exit-codes.ts'
import { BaseCommand } from './base-command.ts'

export class UpgradeCheck extends BaseCommand {
  static override summary = 'Checks whether this peer can be upgraded to this version'
  static override description = `
Run this with the new version before stopping the old one. It checks
service.json, the data format and the other peers without changing anything.
It warns if the restart would migrate the data in a way that cannot be undone,
and names each change of behavior that affects this peer, with its fix.

Each line starts with PASS, WARN or FAIL. The exit code is 0 unless a check fails.
It fails if a raft peer is not ready, or if stopping it now would leave no quorum.
With one or two voters every restart does that, so it only warns, provided that
they are all up.`

  async run(): Promise<ExitCode> {
    const { flags } = await this.parse(UpgradeCheck)
    const { findingLine } = await import('../doctor/finding.ts')
    const { EXIT } = await import('../exit-codes.ts')
    const { upgradeFindings } = await import('../upgrade/run-check.ts')
    let hasPassed = true
    for await (const finding of upgradeFindings(this.session(flags))) {
      hasPassed &&= finding.level !== 'FAIL'
      process.stdout.write(`${findingLine(finding)}\n`)
    }
    return hasPassed ? EXIT.ok : EXIT.config
  }
}
