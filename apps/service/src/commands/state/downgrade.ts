import { BaseCommand } from '../base-command.ts'

export class StateDowngrade extends BaseCommand {
  static override summary = "convert the embedded IPFS node's repository for releases before 1.1.0"
  static override description = `
Those releases keep blocks in LevelDB, and cannot open the pack files of this
version. Run this on a stopped peer before you start such a release. It converts
the repository in place, needs 100 MB of free space, and can be interrupted and
repeated. The next start of this version migrates the repository again.

It does nothing on a peer with Kubo, and does not change the consensus data.`

  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(StateDowngrade)
    const { downgradePeer } = await import('../../state/downgrade.ts')
    await downgradePeer(this.session(flags), this.say)
  }
}
