import { expect, it } from 'vitest'
import { WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import {
  anonymousStatuses,
  CREATE_TENANT,
  inShell,
  joinTokenIn,
  listSites,
  tryInShell,
  WITH_GATEWAY,
} from '../src/guide-shell.ts'
import { commandsIn, pageText } from '../src/pages.ts'
import type { Peer } from '../src/peer.ts'

const sectionOf = (page: string, title: string) => page.split(/^#+ /m).find((text) => text.startsWith(title)) ?? ''

it('majority-lost.md recovers a cluster with passwords, accounts and sites', async () => {
  await using cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3)
  for (const peer of peers)
    await peer.configure({ ...WITH_ADMIN, ...WITH_GATEWAY, 'consensus.raft.write_timeout': '5s' })
  await cluster.startFixed()
  const [survivor, returning, lost] = peers
  const [added] = await cluster.newPeers(1, { secret: undefined })
  if (!survivor || !returning || !lost || !added) throw new Error('expected four peers')
  const tenant = await inShell(survivor, CREATE_TENANT)
  await Promise.all([returning.kill(), lost.kill()])

  const [page, deadMachine] = [await pageText('majority-lost'), await pageText('dead-machine')]
  const [identify = [], recover = [], repair = [], comeBack = []] = ['1.', '2.', '3.', 'If a lost'].map((title) =>
    commandsIn(sectionOf(page, title)),
  )
  expect([...identify, ...recover, ...repair, ...comeBack]).toEqual(commandsIn(page))
  const [invite = '', ...join] = commandsIn(sectionOf(deadMachine, 'With raft'))
  const follow = async (peer: Peer, lines: readonly string[]) => {
    for (const line of lines) {
      const token = line.includes('TOKEN') ? joinTokenIn(await inShell(survivor, invite)) : ''
      const [, subcommand, ...args] = line.replace('TOKEN', `${token}`).split(' ')
      if (subcommand === 'daemon') {
        peer.start({ args, env: peer.initEnv })
        await peer.ready()
      } else await inShell(peer, line.replace(/12D3\S+/, survivor.id))
    }
  }

  const running = await tryInShell(survivor, identify.join())
  const [, symptom = 'no symptom'] = /`([^`]+)`, too many voters/.exec(deadMachine) ?? []
  const removal = await tryInShell(survivor, `ipfs-cluster-ctl peers rm ${lost.id}`)
  expect(removal.stdout + removal.stderr).toContain(symptom)
  await survivor.stop()
  for (const { stdout } of [running, await tryInShell(survivor, identify.join())]) {
    expect(stdout).toMatch(/^FAIL {2}majority: 1 of 3 .*majority-lost\.md/m)
    expect(stdout).toContain(`PASS  identity: ${survivor.id}`)
    expect(stdout).not.toContain('state recover')
  }
  await follow(survivor, recover)
  expect(sectionOf(page, '3.')).toContain('dead-machine.md#2-add-the-new-machine')
  await follow(added, join)
  await follow(survivor, repair)
  await follow(returning, comeBack)

  for (const peer of [added, returning]) {
    expect(await anonymousStatuses(peer)).toEqual([401, 401, 401])
    expect(await inShell(peer, listSites(tenant))).toContain('blog')
  }
  await within(30_000, [added], async () => {
    // The site is two pins: its content and its record.
    expect((await inShell(added, 'ipfs-cluster-ctl status')).match(/: PINNED/g)).toHaveLength(6)
    expect(await inShell(added, 'ipfs-cluster-ctl health')).toContain('healthy')
  })

  await returning.configure({ 'api.pinsvcapi.basic_auth_credentials': { alice: 'edited' } })
  await inShell(returning, 'ipfs-cluster-ctl config reload')
  await within(30_000, [added], async () => {
    const { stdout } = await tryInShell(added, 'ipfs-cluster-ctl health')
    expect(stdout).toContain('different settings: api.pinsvcapi.basic_auth_credentials')
    expect(stdout).not.toMatch(/edited|scrypt|api\.restapi/)
  })
})
