import {
  type AccountView,
  type ClusterApi,
  type ConsensusSession,
  type Operations,
  PinType,
  type Quota,
  type RequestStatus,
  type Scope,
} from '@cluster/interface'
import { flat } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { expect } from 'vitest'

export const ROOT = { by: { user: 'root', address: undefined } }
export const ALL: readonly Scope[] = ['read', 'pin', 'unpin', 'add']

type Api = Required<Pick<ClusterApi, 'accounts' | 'viewOf'>>

export async function account(cluster: Api, name: string, quota: Quota = {}): Promise<AccountView> {
  await cluster.accounts.create(name, quota, ROOT)
  return cluster.viewOf(name, ALL)
}

/** Commits the first account as release 1.0.0 did, without a switch, so that the cluster stays at data format 3. */
export async function accountAtFormat3({ session }: { session: ConsensusSession }, name: string): Promise<void> {
  await session.accountLog?.commit([JSON.stringify({ type: 'account', account: { name, createdAt: 1, quota: {} } })])
}

export const cidsOf = async (api: Pick<Operations, 'pins'>): Promise<string[]> =>
  (await flat(api.pins(PinType.all))).map(({ cid }) => cid).sort()

/** Advances the clock of the current test until a request has the status. */
export const reaches = (view: AccountView, id: string, status: RequestStatus): Promise<void> =>
  until(async () => expect(await view.requests.get(id)).toMatchObject({ status }))
