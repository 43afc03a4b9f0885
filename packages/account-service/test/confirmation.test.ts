import { parseCid } from '@cluster/runtime/forms'
import { cidOf } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { account } from './support/accounts.ts'
import { startService } from './support/service.ts'

const dagOf = (text: string): string => CID.createV1(dagPb.code, parseCid(cidOf(text)).multihash).toString()

it('a backlog is confirmed behind newer requests that are stuck', async () => {
  const { cluster, ipfs } = await startService()
  const alice = await account(cluster, 'alice')
  const cids = Array.from({ length: 400 }, (_, n) => dagOf(`${n}`))
  for (const stuck of cids.slice(300)) ipfs.stuck.add(stuck)
  await Promise.all(cids.map((cid) => alice.requests.create({ cid })))
  await until(async () => expect((await alice.requests.account()).usage.pinned).toBe(300))
})
