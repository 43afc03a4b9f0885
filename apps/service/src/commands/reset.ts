import { Flags } from '@cluster/cli'
import { BaseCommand } from './base-command.ts'

export class Reset extends BaseCommand {
  static override summary = 'Gives a cloned machine its own identity, node key and state'
  static override description = `
Turns a stopped copy of a peer into a new peer, which can then join a cluster.
It keeps service.json and the content of the IPFS node.

Nothing is deleted: the identity, the key of an embedded node, the consensus data
and the undelivered webhook events get the suffix .old.N.`

  static override flags = { force: Flags.boolean({ char: 'f', description: 'skip confirmation prompt' }) }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Reset)
    const session = this.session(flags)
    const { confirm } = await import('../prompt.ts')
    const { resetPeer } = await import('../init/reset.ts')
    await resetPeer(session, this.say, (question) => confirm(process.stdin, process.stdout, question))
  }
}
