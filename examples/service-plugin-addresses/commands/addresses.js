import { BaseCommand, Flags, loadPeer, UsageError } from '@cluster/service/plugin'

/**
 * `ipfs-cluster-service addresses`: prints the addresses that other peers use to join this peer. The command works
 * while the daemon is down.
 */
export class Addresses extends BaseCommand {
  static summary = 'Print the addresses of this peer'
  static description = `
This command prints the listen addresses of this peer, in the format of
"daemon --bootstrap" and the peerstore file.`
  static flags = { host: Flags.string({ description: 'IPv4 address to print instead of 0.0.0.0' }) }

  async run() {
    const { flags } = await this.parse(Addresses)
    if (flags.host !== undefined && !/^[\d.]+$/.test(flags.host))
      throw new UsageError(`${flags.host} is not an IPv4 address`)
    // `session` applies the global settings: --config, the CLUSTER_* environment variables and --loglevel.
    const { config, identity } = await loadPeer(this.session(flags), (text) => this.say(text))
    for (const address of config.cluster.listen_multiaddress) {
      const shown = flags.host === undefined ? address : address.replace('/ip4/0.0.0.0/', `/ip4/${flags.host}/`)
      process.stdout.write(`${shown}/p2p/${identity.id}\n`)
    }
  }
}
