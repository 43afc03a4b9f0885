import { Kubo } from '@cluster/testkit'
import type { Host, Lab } from '../lab/hosts.ts'
import type { IpfsNetwork } from '../lab/ipfs-network.ts'
import { send } from './requests.ts'

const API_PORT = 5001

export interface KuboApi {
  readonly kubo: Kubo
  /** Calls the RPC API, which is much cheaper than a start of `ipfs`. Throws unless the call succeeds. */
  call(path: string, signal?: AbortSignal): Promise<Buffer>
  connect(addresses: readonly string[]): Promise<void>
}

/** The Kubo nodes beside the cluster. */
export interface Neighbours {
  /** A node of the IPFS network. */
  readonly stranger: KuboApi
  /** The user's node, which knows no other Kubo. */
  readonly own: KuboApi
  readonly ownAddress: string
}

async function apiOf({ kubo, host }: { readonly kubo: Kubo; readonly host: Host }): Promise<KuboApi> {
  const port = await host.namespace.expose(API_PORT)
  const call: KuboApi['call'] = async (path, signal) => {
    const { status, body } = await send({ port, method: 'POST', path: `/api/v0/${path}` }, signal)
    if (status !== 200) throw new Error(`Kubo's ${path} has failed: ${body}`)
    return body
  }
  const connect: KuboApi['connect'] = async (addresses) => {
    await call(`swarm/connect?${addresses.map((address) => `arg=${address}`).join('&')}`)
  }
  return { kubo, call, connect }
}

export async function startNeighbours(
  lab: Lab,
  network: IpfsNetwork,
  resources: AsyncDisposableStack,
): Promise<Neighbours> {
  await network.addKubo('dhtserver')
  const stranger = await apiOf(await network.addKubo('dhtclient'))
  const address = network.nextAddress()
  const host = await lab.addHost(address)
  const config = { Internal: { Bitswap: { BroadcastControl: { Enable: false } } } }
  const own = await apiOf({ host, kubo: resources.use(await Kubo.start({ enter: host.namespace.enter, config })) })
  const { ID } = JSON.parse(`${await own.call('id')}`)
  return { stranger, own, ownAddress: `/ip4/${address.split('/')[0]}/tcp/4001/p2p/${ID}` }
}
