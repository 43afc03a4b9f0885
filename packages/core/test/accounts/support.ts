import type { AccountView, Operations, RequestStatus } from '@cluster/interface'
import { eventually, FakeIpfs } from '@cluster/testkit'
import { expect, onTestFinished } from 'vitest'
import { createPeer, type PeerOptions } from '../../src/index.ts'

/** A cluster of one peer on the system clock, for tests with sockets. The others use `virtualPeer`. */
export async function onePeer(options: Partial<PeerOptions> = {}) {
  const ipfs = new FakeIpfs()
  const peer = await createPeer({ ipfs, ...options })
  onTestFinished(() => peer.stop())
  return { ...peer, ipfs }
}

export const reaches = (view: AccountView, id: string, status: RequestStatus) =>
  eventually(async () => expect(await view.requests.get(id)).toMatchObject({ status }))

export const backupOf = async (api: Operations): Promise<string> =>
  (await Array.fromAsync(api.backup?.() ?? [])).join('')
