import { DEFAULT_MAX_VOTERS } from '@cluster/core'
import { isLoopback, type PeerId } from '@cluster/interface'
import { type CrdtMode, modeOf, type RaftMode } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { ConfigWarning } from '../config/warning.ts'
import { isContainer, isEphemeral } from '../container.ts'
import { listensEverywhere, ownIps, reachableAddresses } from '../reachable.ts'

export interface RuntimeEnvironment {
  container: boolean
  /** Whether this is a Kubernetes pod, whose containers share the loopback interface. */
  pod?: boolean
  /** Whether the configuration directory is deleted together with the container. */
  ephemeral: boolean
  /** The IP addresses of this machine, excluding loopback. */
  ips: readonly string[]
}

export const runtimeEnvironmentOf = async (
  folder: string,
  env: Readonly<Record<string, string | undefined>>,
): Promise<RuntimeEnvironment> => ({
  container: isContainer(env),
  pod: env.KUBERNETES_SERVICE_HOST !== undefined,
  ephemeral: await isEphemeral(folder),
  ips: ownIps(),
})

export const warningLine = ({ text, fix }: ConfigWarning): string => `${text}. Fix: ${fix}`

export function startWarnings(
  config: ServiceConfig,
  id: PeerId,
  environment: RuntimeEnvironment,
): readonly ConfigWarning[] {
  const mode = modeOf(config)
  return [
    ...(mode.name === 'raft' ? peersetWarnings(mode.section, id) : crdtWarnings(mode.section, config.cluster)),
    ...addressWarnings(config, environment),
    ...containerWarnings(config, environment),
  ]
}

/** Only `init` reads IPFS_CLUSTER_CONSENSUS, so a volume may have another mode than its container asks for. */
export function modeWarnings(
  config: ServiceConfig,
  env: Readonly<Record<string, string | undefined>>,
): readonly ConfigWarning[] {
  const { name } = modeOf(config)
  const asked = env.IPFS_CLUSTER_CONSENSUS
  if (!asked || asked === name) return []
  const text = `IPFS_CLUSTER_CONSENSUS is ${asked}, but this peer was initialized with ${name}, and keeps using it`
  return [{ text, fix: 'unset the variable, or change the mode as described in docs/operations/consensus.md' }]
}

/** Warns about likely mistakes in `init_peerset`. An empty list is fine: the peer runs alone or joins a cluster. */
export function peersetWarnings(raft: RaftMode['section'], id: PeerId): readonly ConfigWarning[] {
  const { init_peerset: peerset, max_voters: maxVoters = DEFAULT_MAX_VOTERS } = raft
  if (peerset.length === 0) return []
  const warnings: ConfigWarning[] = []
  const duplicates = new Set(peerset.filter((peer, index) => peerset.indexOf(peer) !== index))
  if (duplicates.size > 0) {
    warnings.push({
      text: `init_peerset lists ${[...duplicates].join(', ')} more than once`,
      fix: 'list each peer once',
    })
  }
  if (!peerset.includes(id)) {
    const text = `init_peerset does not list this peer (${id}), which will be a voter anyway`
    warnings.push({ text, fix: 'use the same complete list on all peers' })
  }
  const voters = new Set([...peerset, id]).size
  if (maxVoters > 0 && voters > maxVoters) return warnings
  if (voters === 2) {
    const text = '2 voters tolerate 0 failures: nothing can be pinned while either is down'
    warnings.push({ text, fix: 'use 3 peers' })
  } else if (voters % 2 === 0) {
    const text = `${voters} voters tolerate ${voters / 2 - 1} failures, the same number as ${voters - 1} voters`
    warnings.push({ text, fix: 'use an odd number of peers' })
  }
  return warnings
}

/** Warns about settings that rarely do what their user expects in crdt mode. */
export function crdtWarnings(
  { trusted_peers: trusted }: CrdtMode['section'],
  cluster: ServiceConfig['cluster'],
): readonly ConfigWarning[] {
  const warnings: ConfigWarning[] = []
  if (trusted.length === 0) {
    const text =
      'consensus.crdt.trusted_peers is empty: this peer ignores the pins of all others, except of those given with --bootstrap'
    warnings.push({
      text,
      fix: 'list the ids of the peers that may change the pinset, or "*" for all peers with the secret',
    })
  }
  if (trusted.includes('*') && cluster.secret === undefined) {
    const text =
      'all peers are trusted and there is no cluster secret: anyone who can reach this peer can change the pinset'
    warnings.push({ text, fix: 'set cluster.secret, or list peer ids in consensus.crdt.trusted_peers' })
  }
  if (cluster.leave_on_shutdown) {
    const text = '--leave and cluster.leave_on_shutdown have no effect with crdt: there is no membership to leave'
    warnings.push({ text, fix: 'to erase the data of this peer, stop it and run `state cleanup`' })
  }
  return warnings
}

/** Warns if other peers cannot connect to this one. Listening only on loopback is assumed to be intentional. */
export function addressWarnings({ cluster }: ServiceConfig, { ips }: RuntimeEnvironment): readonly ConfigWarning[] {
  if (!listensEverywhere(cluster) || reachableAddresses(cluster, ips).length > 0) return []
  const listen = cluster.listen_multiaddress.join(', ')
  return [
    {
      text: `other machines cannot reach this peer: it listens on ${listen}, but this machine only has loopback addresses of that IP version`,
      fix: 'set cluster.announce_multiaddress to an address that other peers can reach, or connect this machine to their network',
    },
  ]
}

/** Warns about common mistakes in containers. */
export function containerWarnings(
  config: ServiceConfig,
  { container, pod, ephemeral }: RuntimeEnvironment,
): readonly ConfigWarning[] {
  if (!container) return []
  const { restapi } = config.api
  const { ipfshttp } = config.ipfs_connector
  const listen = restapi?.http_listen_multiaddress ?? []
  const warnings: ConfigWarning[] = []
  if (ephemeral) {
    const text =
      'the configuration directory is not on a volume: identity and state will be lost when this container is removed'
    warnings.push({ text, fix: 'mount a volume there' })
  }
  if (listen.length > 0 && listen.every((address) => isLoopback(address))) {
    warnings.push({
      text: `api.restapi listens on ${listen.join(', ')}, which is unreachable from outside this container`,
      fix:
        'set CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS=/ip4/0.0.0.0/tcp/9094' +
        (restapi?.basic_auth_credentials === null ? ' and CLUSTER_RESTAPI_BASICAUTHCREDENTIALS=NAME:PASSWORD' : ''),
    })
  }
  if (!pod && ipfshttp !== undefined && isLoopback(ipfshttp.node_multiaddress)) {
    warnings.push({
      text: `ipfshttp.node_multiaddress is ${ipfshttp.node_multiaddress}, which is this container itself`,
      fix: 'set CLUSTER_IPFSHTTP_NODEMULTIADDRESS=/dns4/NAME_OF_IPFS/tcp/5001, unless IPFS runs in this container',
    })
  }
  return warnings
}
