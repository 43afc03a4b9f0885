import { expect } from 'vitest'
import type { Peer } from '../../src/peer.ts'
import { it } from './stage.ts'
import { badgeOf, followerOf } from './three-peers.ts'

export function outageSuite(): void {
  it('is amber with a peer down, serves the content, and is calm during maintenance', async ({ ui, api, stage }) => {
    const { page } = ui
    const down = await followerOf(stage)
    const expireAt = BigInt(Date.parse('2099-01-02T03:04:05Z')) * 1_000_000n
    await stage.addOn(stage.cluster.peers, 'thrice', { expireAt })
    const everywhere = await stage.add('everywhere', {
      name: 'all',
      replicationFactorMin: -1,
      replicationFactorMax: -1,
    })
    await stage.confirmed(everywhere, 3)
    await ui.load('pins')
    await badgeOf(ui, 'all', 'ok', '3 replicas').waitFor()
    await down.kill()

    // A pin for every peer has no minimum that it could miss.
    await badgeOf(ui, 'all', 'ok', '2 of 3 pinned, 1 peer unreachable').waitFor()
    await ui.follow('all')
    await page.locator('.files a').waitFor()
    expect(await page.getByText('every peer pins it').count()).toBe(1)
    await ui.open('pins?state=under-replicated')
    await badgeOf(ui, 'thrice', 'warn', '2 of 3 pinned, 1 peer unreachable').waitFor()
    expect(await ui.exportCsv()).toEqual([expect.stringContaining('"2099-01-02T03:04:05Z",3,3')])
    await ui.follow('thrice')
    await ui.see('This peer or its IPFS node is unreachable.')
    expect(String((await ui.download(page.locator('.files a'))).bytes)).toBe('thrice')
    await ui.expectAccessible()

    await api.peerMaintenance(down.id, '1h')
    await ui.load(new URL(page.url()).hash.slice(2))
    await page.locator('.badge.ok', { hasText: '2 of 3 pinned, 1 in maintenance' }).waitFor()
    expect(await page.locator('main .badge:is(.warn, .bad)').count()).toBe(0)
    await ui.follow('Overview')
    await ui.row('Maintenance').waitFor()
    expect(await ui.row('Maintenance').locator('.badge.bad').count()).toBe(0)
    expect(await page.getByText(`${down.name} is unreachable`).count()).toBe(0)
    await ui.row('Maintenance').getByRole('link').click()
    await ui.see('This peer is in maintenance until')
    expect(await page.getByText('If it is permanently lost').count()).toBe(0)
    await api.endMaintenance(down.id)
  })

  it('reports a dead peer in the overview and the tools, and removes it after a warning', async ({ ui, stage }) => {
    const { page } = ui
    const dead = await followerOf(stage)
    await stage.addOn(stage.cluster.peers, 'on all peers')
    await stage.addOn([dead], 'only')
    await ui.open('pins')
    await badgeOf(ui, 'only', 'ok', '1 replica').waitFor()
    await dead.kill()

    await ui.open('tools')
    await ui.press('Verify')
    await ui.see(/1 of 3 peers had faults or could not be fully checked\. \d+ pins? (is|are) under-replicated/)
    await ui.pressAndConfirm('Collect garbage')
    // The other peers may refuse too, since they can have the last reachable blocks of a pin that was moved.
    await ui.see(/It failed on \d peers?\./)
    const results = page.locator('.results li', { hasText: dead.name })
    expect(await results.getByText('Failed', { exact: true }).count()).toBe(2)
    await ui.expectAccessible()

    await ui.follow('Overview')
    await ui.see(`${dead.name} is unreachable`)
    await ui.row(dead.name).locator('.badge.warn', { hasText: 'Unreachable' }).waitFor()
    await ui.expectAccessible()
    await ui.follow(`Show: ${dead.name} is unreachable`)
    await ui.press('Remove')
    await ui.see(/may lose (its|their) last replica/)
    await ui.dialog.getByRole('link', { name: 'only' }).waitFor()
    await ui.dialog.getByRole('checkbox', { name: /^Force/ }).check()
    await ui.confirm('Remove')
    await ui.see(`${dead.name} was removed.`)
    await ui.dialog.locator('footer button').click()
    await ui.see('This peer is not a member of the cluster.')
  })

  it('switches to another peer after removing its own', async ({ ui, peer, stage }) => {
    const leaving = stage.cluster.peers.find((each) => each !== peer && each.running) as Peer
    ui.connect(leaving.restUrl, stage.authorization).discardAfterTest()
    await ui.open(`peers/${leaving.id}`)
    await ui.press('Remove')
    await ui.page.getByLabel('Accept fewer copies').check()
    await ui.confirm('Remove')
    await ui.see(/This peer is (no longer a member|unreachable)/)
    await ui.page.locator('.banner a', { hasText: peer.name }).waitFor()
    await ui.expectTidy('removed')
    await ui.page.keyboard.press('Escape')
    await ui.page.waitForURL(({ origin, hash }) => origin !== leaving.restUrl && hash === `#/peers/${leaving.id}`)
  })
}
