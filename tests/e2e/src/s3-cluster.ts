import { parseEnv } from 'node:util'
import { ADMIN, WITH_ADMIN } from './accounts.ts'
import { TestCluster } from './cluster.ts'
import type { Programs } from './command.ts'
import type { Peer, PeerSetup } from './peer.ts'
import { freePorts } from './ports.ts'

export const ACCOUNT = 'tenant'

export interface S3Key {
  readonly accessKeyId: string
  readonly secretAccessKey: string
}

export interface S3Endpoint {
  readonly url: string
  readonly key: S3Key
}

/** Reads the output of `tokens create --s3`. It throws without a key, since a client would look for one elsewhere. */
export function keyIn(output: string): S3Key {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = parseEnv(output)
  if (!accessKeyId || !secretAccessKey) throw new Error(`there is no S3 key in ${JSON.stringify(output)}`)
  return { accessKeyId, secretAccessKey }
}

/** Runs a command of ctl as the administrator, and returns its output. */
export const asAdmin = async (peer: Peer, ...args: string[]): Promise<string> =>
  (await peer.ctlOk('--force-http', '--basic-auth', `${ADMIN.user}:${ADMIN.password}`, ...args)).trim()

export interface S3ClusterOptions {
  /** The IPFS node of each peer. Default: three embedded ones. */
  readonly nodes?: readonly PeerSetup['ipfs'][]
  /** The executables, if the peers should run another release. */
  readonly programs?: Programs
  /** Keys of service.json, given as dotted paths. */
  readonly settings?: Record<string, unknown>
}

/** Ready peers that serve S3 to the account `ACCOUNT`. */
export interface S3Cluster extends AsyncDisposable {
  readonly folder: string
  readonly peers: readonly Peer[]
  endpointOf(peer: Peer): S3Endpoint
}

export async function startS3Cluster(options: S3ClusterOptions = {}): Promise<S3Cluster> {
  const { nodes = ['embedded', 'embedded', 'embedded'], programs, settings } = options
  await using starting = new AsyncDisposableStack()
  const cluster = starting.use(await TestCluster.create())
  const { folder, peers } = cluster
  const ports = await freePorts(nodes.length)
  for (const [n, ipfs] of nodes.entries()) {
    const listen = { 'api.s3.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${ports[n]}` }
    await (await cluster.addPeer({ ipfs, ...(programs && { programs }) })).configure({
      ...listen,
      ...WITH_ADMIN,
      ...settings,
    })
  }
  await cluster.startFixed()
  const [first] = peers
  if (first === undefined) throw new RangeError('a cluster needs a peer')
  await asAdmin(first, 'accounts', 'create', ACCOUNT)
  const key = keyIn(await asAdmin(first, 'tokens', 'create', ACCOUNT, '--s3'))
  const running = starting.move()
  return {
    folder,
    peers,
    endpointOf: (peer) => ({ url: `http://127.0.0.1:${ports[peers.indexOf(peer)]}`, key }),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}

export function threeOf({ peers: [first, second, third] }: S3Cluster): readonly [Peer, Peer, Peer] {
  if (first === undefined || second === undefined || third === undefined) throw new RangeError('three peers')
  return [first, second, third]
}
