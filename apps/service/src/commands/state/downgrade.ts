import { BaseCommand } from '../base-command.ts'

export class StateDowngrade extends BaseCommand {
  static override summary = "convert the embedded IPFS node's repository for earlier releases"
  static override description = `
Earlier releases keep blocks in LevelDB, and cannot open the pack files of this
version. Run this on a stopped peer before you start such a release. It converts
the repository in place, needs 100 MB of free space, and can be interrupted and
repeated. The next start of this version migrates the repository again.

It does nothing on a peer with Kubo, and does not change the consensus data.`

  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(StateDowngrade)
    const session = this.session(flags)
    const { resolve } = await import('node:path')
    const { during } = await import('../../failure.ts')
    const { withStoppedPeer } = await import('../../state/with-peer.ts')
    await withStoppedPeer(session, this.say, async ({ config }) => {
      const { embedded } = config.ipfs_connector
      if (embedded === undefined) return session.logger.info('this peer has no embedded IPFS node: nothing to convert')
      const { downgradeRepo } = await import('@cluster/ipfs-connector/embedded')
      const folder = resolve(session.folder, embedded.folder)
      await during('converting the IPFS repository', () => downgradeRepo(folder, session.logger))
      session.logger.info('earlier releases can open the IPFS repository now', { folder })
    })
  }
}
