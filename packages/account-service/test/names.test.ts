import { PinKey, pinMarks, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { now, until } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { account } from './support/accounts.ts'
import { startService } from './support/service.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
const uploadedAs = (name: string) => ({ [PinKey.fileName]: name })

it("an account's search finds and counts a part of a name or of a file name, without its accents", async () => {
  const alice = await account((await startService()).cluster, 'alice')
  await alice.pin(pinOf(a, { name: 'Résumé 2026' }))
  await alice.pin(pinOf(b, { name: 'Taxes', metadata: uploadedAs('Tax return.docx') }))
  for (const [search, cid] of [
    ['resume', a],
    ['RETURN', b],
  ])
    expect(await alice.requests.list({ search, withCount: true })).toMatchObject({ requests: [{ cid }], count: 1 })
})

it('content that is pinned again under another name keeps the name of its downloads', async () => {
  const alice = await account((await startService()).cluster, 'alice')
  await alice.pin(pinOf(a, { name: 'Report', metadata: uploadedAs('report.pdf') }))
  await alice.pin(pinOf(b, { name: 'notes.txt' }))
  for (const cid of [a, b]) await alice.pin(pinOf(cid, { name: 'copy', metadata: uploadedAs('copy') }))
  const names = [a, b].map(async (cid) => pinMarks(await alice.pinGet(cid)).fileName)
  expect(await Promise.all(names)).toEqual(['report.pdf', undefined])
})

it('a new account does not list the tokens of a removed one with its name', async () => {
  const { cluster } = await startService()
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
