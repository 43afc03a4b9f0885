import type { ExitCode } from '../../exit-codes.ts'
import { BaseCommand } from '../base-command.ts'

export class StateVerify extends BaseCommand {
  static override summary = 'check that the consensus data, the pinset and IPFS are consistent'
  static override description = `
Reads all data of this stopped peer. With raft, rebuilds the pinset from the
log, and compares it with the stored pinset. With crdt, checks that the DAG is
complete. Then compares the stored pinset with the pins in IPFS.

Each line starts with PASS, WARN or FAIL. The exit code is 0 unless a check fails.
"ipfs-cluster-ctl verify" checks the content of running peers.`

  async run(): Promise<ExitCode> {
    const { flags } = await this.parse(StateVerify)
    const session = this.session(flags)
    const { folder, logger } = session
    const { findingLine } = await import('../../doctor/finding.ts')
    const { EXIT } = await import('../../exit-codes.ts')
    const { ipfsFinding } = await import('../../state/ipfs-finding.ts')
    const { storedStateOf } = await import('../../state/stored-state.ts')
    const { withStoredPinset } = await import('../../state/with-peer.ts')
    return withStoredPinset(session, this.say, async (peer) => {
      let hasPassed = true
      const findings = storedStateOf(peer, logger).verify((pinset) => ipfsFinding(peer, pinset, folder, logger))
      for await (const finding of findings) {
        hasPassed &&= finding.level !== 'FAIL'
        process.stdout.write(`${findingLine(finding)}\n`)
      }
      return hasPassed ? EXIT.ok : EXIT.data
    })
  }
}
