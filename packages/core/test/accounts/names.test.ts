import { ALL, account } from '@cluster/account-service/harness'
import { ADMIN_ACCOUNT, PinKey, PinType, pinMarks, pinOf } from '@cluster/interface'
import { cidOf, flat } from '@cluster/testkit'
import { now, until } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
const uploadedAs = (name: string) => ({ [PinKey.fileName]: name })

it("an account's search finds and counts a part of a name or of a file name, without its accents", async () => {
  const alice = await account((await virtualPeer()).cluster, 'alice')
  await alice.pin(pinOf(a, { name: 'Résumé 2026' }))
  await alice.pin(pinOf(b, { name: 'Taxes', metadata: uploadedAs('Tax return.docx') }))
  for (const [search, cid] of [
    ['resume', a],
    ['RETURN', b],
  ])
    expect(await alice.requests.list({ search, withCount: true })).toMatchObject({ requests: [{ cid }], count: 1 })
})

it('the indexes of pins and versions find a name without its accents', async () => {
  const { cluster } = await virtualPeer()
  await cluster.pin(pinOf(a, { name: 'Résumé' }))
  await cluster.viewOf(ADMIN_ACCOUNT, ALL).requests.set({ cid: b, name: 'Résumés' })
  const found = await flat(cluster.pins(PinType.all, { criteria: { text: 'resume' } }))
  expect(found.map(({ cid }) => cid).sort()).toEqual([a, b].sort())
})

it('content that is pinned again under another name keeps the name of its downloads', async () => {
  const alice = await account((await virtualPeer()).cluster, 'alice')
  await alice.pin(pinOf(a, { name: 'Report', metadata: uploadedAs('report.pdf') }))
  await alice.pin(pinOf(b, { name: 'notes.txt' }))
  for (const cid of [a, b]) await alice.pin(pinOf(cid, { name: 'copy', metadata: uploadedAs('copy') }))
  const names = [a, b].map(async (cid) => pinMarks(await alice.pinGet(cid)).fileName)
  expect(await Promise.all(names)).toEqual(['report.pdf', undefined])
})

it('a file with the name of a secret is not shared under another name of its pin', async () => {
  const { cluster } = await virtualPeer()
  const cid = 'bafkqaaa'
  const shared = (file: string) =>
    pinOf(cid, { name: 'settings', metadata: { ...uploadedAs(file), [PinKey.published]: cid } })
  await expect(cluster.pin(shared('.env'))).rejects.toMatchObject({ code: 'PUBLISH_REFUSED' })
  await cluster.pin(shared('settings.json'))
})

it('a new account does not list the tokens of a removed one with its name', async () => {
  const { cluster } = await virtualPeer()
  const token = (label: string) => cluster.accounts.createToken({ account: 'alice', label, scopes: ['read'] })
  await account(cluster, 'alice')
  await token('former')
  await cluster.accounts.remove('alice')
  const removedAt = now()
  await until(() => now() > removedAt + 1)
  await account(cluster, 'alice')
  await cluster.accounts.revokeToken((await token('own')).id)
  expect(await cluster.accounts.tokens('alice')).toMatchObject([{ label: 'own' }])
})
