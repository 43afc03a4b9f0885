import { pinOf } from '@cluster/interface'
import { expect, it } from 'vitest'
import { addOptions, collect, file, upload } from '../../../replica/test/support/uploads.ts'
import { run, virtualPeer } from '../support/virtual-peer.ts'
import { account } from './support.ts'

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
