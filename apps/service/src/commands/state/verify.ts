import type { ExitCode } from '../../exit-codes.ts'
import { BaseCommand } from '../base-command.ts'

export class StateVerify extends BaseCommand {
  static override summary = 'check that the raft log, the pinset and IPFS are consistent'
  static override description = `
Reads all data of this stopped peer, rebuilds the pinset from the log, and
compares it with the stored pinset. Then compares the stored pinset with the
pins in IPFS.

Each line starts with PASS, WARN or FAIL. The exit code is 0 unless a check fails.
"ipfs-cluster-ctl verify" checks the content of running peers.`

  async run(): Promise<ExitCode> {
    const { flags } = await this.parse(StateVerify)
    const session = this.session(flags)
    const { findingLine } = await import('../../doctor/finding.ts')
    const { EXIT } = await import('../../exit-codes.ts')
    const { verifyState } = await import('../../state/verify.ts')
    const { withStoppedPeer } = await import('../../state/with-peer.ts')
    return withStoppedPeer(session, this.say, async (peer) => {
      let hasPassed = true
      for await (const finding of verifyState(peer, session.folder, session.logger)) {
        hasPassed &&= finding.level !== 'FAIL'
        process.stdout.write(`${findingLine(finding)}\n`)
      }
      return hasPassed ? EXIT.ok : EXIT.data
    })
  }
}
