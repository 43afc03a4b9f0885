import type { ClusterApi } from '@cluster/interface'
import {
  type AccountView,
  type Operations,
  PinType,
  type Quota,
  type RequestStatus,
  type Scope,
} from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { expect, onTestFinished } from 'vitest'
import { FakeIpfs } from '../../../replica/test/support/fake-ipfs.ts'
import { createPeer, type Peer, type PeerOptions } from '../../src/index.ts'

export const ROOT = { by: { user: 'root', address: undefined } }
export const ALL: readonly Scope[] = ['read', 'pin', 'unpin', 'add']

type Api = Required<Pick<ClusterApi, 'accounts' | 'viewOf'>>

/** A cluster of one peer on the system clock, for tests with sockets. The others use `virtualPeer`. */
export async function onePeer(options: Partial<PeerOptions> = {}) {
  const ipfs = new FakeIpfs()
  const peer = await createPeer({ ipfs, ...options })
  onTestFinished(() => peer.stop())
  return { ...peer, ipfs }
}

export async function account(cluster: Api, name: string, quota: Quota = {}): Promise<AccountView> {
  await cluster.accounts.create(name, quota, ROOT)
  return cluster.viewOf(name, ALL)
}

/** Commits the first account as release 1.0.0 did, without a switch, so that the cluster stays at data format 3. */
export async function accountAtFormat3({ session }: Pick<Peer, 'session'>, name: string): Promise<void> {
  await session.accountLog?.commit([JSON.stringify({ type: 'account', account: { name, createdAt: 1, quota: {} } })])
}

export const flat = async <T>(chunks: AsyncIterable<readonly T[]> | undefined): Promise<T[]> =>
  (await Array.fromAsync(chunks ?? [])).flat()

export const cidsOf = async (api: Operations): Promise<string[]> =>
  (await flat(api.pins(PinType.all))).map(({ cid }) => cid).sort()

export const reaches = (view: AccountView, id: string, status: RequestStatus) =>
  eventually(async () => expect(await view.requests.get(id)).toMatchObject({ status }))

export async function* once(text: string | Uint8Array): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text)
}

export const backupOf = async (api: Operations): Promise<string> =>
  (await Array.fromAsync(api.backup?.() ?? [])).join('')
