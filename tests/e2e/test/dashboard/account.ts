import type { Scope } from '@cluster/interface'
import { createClient } from '@cluster/rest-api/client'
import { ACCOUNT_SCOPES } from '../../src/accounts.ts'
import type { DashboardTab } from '../../src/dashboard-tab.ts'
import type { Stage } from './stage.ts'

export type TestAccount = Awaited<ReturnType<typeof createAccount>>

/** Creates an account with a small quota, and its token "laptop". */
export async function createAccount({ api, peer }: Stage, account: string) {
  await api.createAccount(account, { pins: 30, bytes: 100_000, replication: 1 })
  const createToken = async (label: string, scopes: readonly Scope[]) =>
    (await api.createToken({ account, label, scopes })).token
  const token = await createToken('laptop', ACCOUNT_SCOPES)
  const client = createClient({ host: peer.restUrl, auth: { token } })
  return {
    token,
    client,
    createToken,
    /** Uploads a file whose content is its name, and returns its CID. */
    add: async (name: string) => (await client.upload(Buffer.from(name), { name, cidVersion: 1 })).cid,
    /** Opens a view as this account. */
    visit: (tab: DashboardTab, path: string) => tab.connect(peer.restUrl, `Bearer ${token}`).open(path),
  }
}
