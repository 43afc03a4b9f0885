import { join } from 'node:path'
import type { PeerId } from '@cluster/interface'
import { DEFAULT_HOST } from '@cluster/rest-api/client'
import { defaultFolder } from '../commands/base-command.ts'
import { describeNetwork } from '../config/ipfs-network.ts'
import { CONFIG_FILE } from '../config/load.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { WHOLE_DISK } from '../config/sections/ipfs.ts'
import { reachableAddresses } from '../reachable.ts'
import { shellWord } from '../shell-word.ts'
import { ownHostOf } from '../status/own-client.ts'

export interface MachineInfo {
  readonly ips: readonly string[]
  /** Whether the program runs in a container, where it cannot see the IP addresses of the host machine. */
  readonly isContainer: boolean
}

/** The start of a command for the peer in `folder`. */
export const serviceCommand = (folder: string): string =>
  `ipfs-cluster-service${folder === defaultFolder() ? '' : ` --config ${shellWord(folder)}`}`

/** The command that starts the peer in `folder`. */
export const daemonCommand = (folder: string): string => `${serviceCommand(folder)} daemon`

const PRIVATE = 'this is a private cluster as long as the IPFS nodes of all peers, like this one, serve no strangers.'
const PUBLIC =
  'this is a public cluster: anyone who knows a CID can read its content from this IPFS node, so `save` is refused. For a private one, use `init --ipfs embedded`'

/** Says who can read the content, and how much an embedded node may store. */
export function storageAdvice({ ipfs_connector }: ServiceConfig, folder: string): readonly string[] {
  const { embedded, ipfshttp } = ipfs_connector
  if (embedded === undefined) return [ipfshttp?.private_swarm ? PRIVATE : PUBLIC]
  const gigabytes = Number((embedded.storage_max / 1e9).toPrecision(4))
  const limit =
    embedded.storage_max < WHOLE_DISK ? `stores at most ${gigabytes} GB` : 'may fill its disk, except for a reserve'
  return [
    `the embedded IPFS node ${limit}. To change that, set ipfs_connector.embedded.storage_max in ${join(folder, CONFIG_FILE)}`,
    describeNetwork(embedded.network),
    embedded.network === 'public' ? PUBLIC : PRIVATE,
  ]
}

/** Says how to start a new peer, and how other peers join it. */
export function joinAdvice(id: PeerId, config: ServiceConfig, folder: string, machine: MachineInfo): readonly string[] {
  const { cluster } = config
  const start = `to start this peer, ${id}, run: ${daemonCommand(folder)}`
  const isMapped = machine.isContainer && cluster.announce_multiaddress.length === 0
  const hostAddress = "the address of the container's host, if the port is published"
  const invite = inviteCommand(config)
  if (invite !== undefined)
    return [
      start,
      `to let another peer join this one, then run${isMapped ? ` (for other machines, add --address with ${hostAddress})` : ''}: ${invite}`,
      'that prints a token for the new machine: ipfs-cluster-service daemon --join <token>',
    ]
  const local = cluster.listen_multiaddress.find((each) => each.includes('/tcp/')) ?? '/ip4/127.0.0.1/tcp/9096'
  const [address = local] = reachableAddresses(cluster, machine.ips)
  return [
    start,
    `to let another peer join this one, copy cluster.secret from ${join(folder, CONFIG_FILE)} to the other peer and start that peer with` +
      `${isMapped ? ` (from other machines, use ${hostAddress})` : ''}: ipfs-cluster-service daemon --bootstrap ${address}/p2p/${id}`,
  ]
}

/** Returns undefined if the peer cannot create join tokens, which need raft, a secret and the REST API. */
function inviteCommand(config: ServiceConfig): string | undefined {
  const ctl = config.consensus.raft && config.cluster.secret && ctlCommand(config)
  return ctl && `${ctl} peers invite`
}

/** The start of a ctl command for this peer, on its machine. Undefined without the REST API. */
export function ctlCommand(config: ServiceConfig): string | undefined {
  const { restapi } = config.api
  const host = ownHostOf(config)
  if (!restapi || !host) return undefined
  const isTls = restapi.ssl_cert_file !== ''
  const hasUsers = restapi.basic_auth_credentials !== null
  return [
    'ipfs-cluster-ctl',
    host !== DEFAULT_HOST && `--host ${shellWord(host)}`,
    isTls && '--https',
    hasUsers && '--basic-auth <user>:<password>',
    hasUsers && !isTls && '--force-http',
  ]
    .filter(Boolean)
    .join(' ')
}
