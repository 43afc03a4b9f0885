import { account } from '@cluster/account-service/harness'
import { FakeIpfs } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { backupOf } from '../accounts/support.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

it('a peer announces its uploads, but neither its own backup nor what is taken down', async () => {
  const announced: string[] = []
  const provide = async (cid: string) => void announced.push(cid)
  const { cluster } = await virtualPeer({ ipfs: Object.assign(new FakeIpfs(), { canProvide: true, provide }) })
  const add = async (content: string) => (await Array.fromAsync(cluster.add({ path: 'file', content }))).at(-1)?.cid
  await account(cluster, 'alice')
  const first = await add('first')
  await add(await backupOf(cluster))
  await cluster.takedowns.block('QmT78zSuBmuS4z925WZfrqQ1qHaJ56DQaTfyMUF7F8ff5o')
  await add('hello world\n')
  const last = await add('last')
  await until(() => announced.at(-1) === last)
  expect(announced).toEqual([first, last])
})
