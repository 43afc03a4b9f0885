import { ALL } from '@cluster/account-service/harness'
import { ADMIN_ACCOUNT, PinKey, PinType, pinOf } from '@cluster/interface'
import { cidOf, flat } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
const uploadedAs = (name: string) => ({ [PinKey.fileName]: name })

it('the indexes of pins and versions find a name without its accents', async () => {
  const { cluster } = await virtualPeer()
  await cluster.pin(pinOf(a, { name: 'Résumé' }))
  await cluster.viewOf(ADMIN_ACCOUNT, ALL).requests.set({ cid: b, name: 'Résumés' })
  const found = await flat(cluster.pins(PinType.all, { criteria: { text: 'resume' } }))
  expect(found.map(({ cid }) => cid).sort()).toEqual([a, b].sort())
})

it('a file with the name of a secret is not shared under another name of its pin', async () => {
  const { cluster } = await virtualPeer()
  const cid = 'bafkqaaa'
  const shared = (file: string) =>
    pinOf(cid, { name: 'settings', metadata: { ...uploadedAs(file), [PinKey.published]: cid } })
  await expect(cluster.pin(shared('.env'))).rejects.toMatchObject({ code: 'PUBLISH_REFUSED' })
  await cluster.pin(shared('settings.json'))
})
