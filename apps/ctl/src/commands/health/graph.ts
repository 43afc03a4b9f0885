import { writeFile } from 'node:fs/promises'
import { Flags } from '@cluster/cli'
import { ClientError } from '../../client-error.ts'
import { graphDot } from '../../format/dot.ts'
import { BaseCommand } from '../base-command.ts'

export class HealthGraph extends BaseCommand {
  static override summary = 'create a graph displaying connectivity of cluster peers'
  static override description = `
This command queries all connected cluster peers and their ipfs peers to
generate a graph of the connections. Output is a dot file (of Graphviz) encoding
the cluster's connection state.`
  static override flags = {
    file: Flags.string({
      char: 'f',
      default: '',
      description: 'sets an output dot-file for the connectivity graph',
    }),
    'all-ipfs-peers': Flags.boolean({
      description: 'also draw connected IPFS nodes that do not belong to any cluster peer',
    }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(HealthGraph)
    const { client, out } = await this.session(flags)
    const dot = graphDot(await client.graph(), { allIpfsPeers: flags['all-ipfs-peers'] })
    if (flags.file === '') return out.raw(dot)
    await writeFile(flags.file, dot).catch((err: Error) => {
      throw new ClientError('', err.message)
    })
  }
}
