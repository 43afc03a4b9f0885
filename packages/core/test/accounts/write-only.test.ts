import { account } from '@cluster/account-service/harness'
import { pinOf } from '@cluster/interface'
import { addOptions, collect, file, upload } from '@cluster/testkit'
import { run } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const OPTIONS = { name: 'confidential', metadata: { confidential: 'yes' } }

it('a token that cannot read learns nothing of the pin that its write meets', async () => {
  const { cluster } = await virtualPeer()
  const owner = await account(cluster, 'alice')
  const add = (api = owner, options = {}) => run(collect(api.add(upload(file('a', 'text')), addOptions(options))))
  const cid = (await add(owner, OPTIONS)).at(-1)?.cid ?? ''
  const writer = cluster.viewOf('alice', ['add', 'pin'])
  const added = await add(writer, { name: 'copy' })
  const pinned = [await run(writer.pin(pinOf(cid))), await writer.pinDryRun?.(pinOf(cid))]
  const text = JSON.stringify([added, pinned], (_, value) => (typeof value === 'bigint' ? '' : value))
  expect(text).not.toContain('confidential')
  expect(added.at(-1)).toMatchObject({ kept: expect.stringContaining('keeps its name'), keptName: '' })
  expect(await owner.pinGet(cid)).toMatchObject(OPTIONS)
})
