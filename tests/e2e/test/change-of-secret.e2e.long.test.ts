import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

it('a former member is locked out after a rolling change of the secret', async () => {
  await using cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3)
  await cluster.startFixed()
  const [first, , former] = peers
  if (first === undefined || former === undefined) throw new Error('no peers')
  await first.ctlOk('pin', 'add', '--no-status', CID)
  await first.ctlOk('peers', 'rm', former.id)
  await former.exited()

  const members = peers.slice(0, 2)
  const secret = randomBytes(32).toString('hex')
  for (const member of members) await member.configure({ 'cluster.secret': secret })
  for (const member of members) {
    await member.stop()
    member.start()
  }
  await Promise.all(members.map((member) => member.ready()))
  for (const member of members) expect(await member.ctlOk('pin', 'ls')).toContain(CID)
  await first.ctlOk('pin', 'rm', '--no-status', CID)

  former.start({ args: ['--bootstrap', first.address] })
  await within(20_000, [former], async () => expect(former.log).toContain('the secrets differ'))
  expect(await first.ctlOk('peers', 'ls')).not.toContain(former.id)
})
