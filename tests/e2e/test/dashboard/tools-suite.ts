import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { TrackerStatus } from '@cluster/interface'
import { eventually, SeededRandom } from '@cluster/testkit'
import type { Download } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import type { Peer } from '../../src/peer.ts'
import { flipBit } from '../../src/stored-blocks.ts'
import { it, PATIENT } from './stage.ts'

export function toolsSuite(): void {
  it('downloads a backup that ctl accepts, and saves no truncated one', async ({ ui, stage }) => {
    for (const name of ['one', 'two']) await stage.add(name)
    const downloads: Download[] = []
    const record = (download: Download) => downloads.push(download)
    ui.page.on('download', record)
    onTestFinished(() => void ui.page.off('download', record))
    await ui.open('tools')
    const whole = await (await ui.request('/backup')).text()
    const body = whole.slice(0, whole.indexOf('{"backup"'))
    await ui.page.route('**/backup', (route) => route.fulfill({ body }), { times: 1 })
    await ui.press('Download backup')
    await ui.see('The backup failed, and no file was saved.')
    const file = join(stage.cluster.folder, 'backup')
    await writeFile(file, (await ui.download(ui.button('Download backup'))).bytes)
    await ui.see('The backup is complete: 2 pins')
    expect(downloads).toHaveLength(1)
    await stage.ctl('restore', '--dry-run', file)
  })

  it('verifies, and collects garbage', async ({ ui, api, peer, stage }) => {
    for (const name of ['kept', 'also kept']) await stage.addOn([peer], name)
    const { cid } = await api.unpin(await stage.addOn([peer], 'garbage'))
    await eventually(
      async () => expect((await api.status(cid)).peerMap.get(peer.id)?.status).toBe(TrackerStatus.unpinned),
      PATIENT,
    )
    await ui.open('tools')
    await ui.page.getByLabel('Read every block').check()
    await Promise.all([ui.page.waitForRequest(/verify\?full=true/), ui.press('Verify')])
    await ui.see('No fault was found on 3 peers.', '2 pins, 2 blocks read')
    await ui.pressAndConfirm('Collect garbage')
    await ui.see(/Removed [1-9]\d* blocks? \([\d.]+ k?B freed\) on 3 peers/)
  })

  it('does not take a truncated garbage collection for a complete one', async ({ ui }) => {
    const whole = await (await ui.request('/gc', 'POST')).text()
    const body = `${whole.split('\n').slice(0, 2).join('\n')}\n`
    await ui.page.route('**/gc', (route) => route.fulfill({ body }))
    await ui.open('tools')
    await ui.pressAndConfirm('Collect garbage')
    await ui.see('The garbage collection did not finish.')
  })

  it('plans a rebalance, stops one that was started elsewhere, and runs one', async ({ ui, api, peer, stage }) => {
    await Promise.all(Array.from({ length: 6 }, (_, n) => stage.addOn([peer], `pin ${n}`)))
    // A rebalance goes on without its client. Even at the lowest rate, it could finish before the page shows the plan.
    await api.movesPause()
    onTestFinished(() => api.movesResume())
    const elsewhere = api.rebalance()[Symbol.asyncIterator]()
    // The first update is the plan, and the second follows the start.
    await elsewhere.next()
    await elsewhere.next()
    await ui.open('tools')
    await ui.press('Show plan')
    await ui.see(/pins will move/)
    await ui.press('Stop rebalance')
    await ui.see('Stopped.')
    await expect(Array.fromAsync({ [Symbol.asyncIterator]: () => elsewhere })).rejects.toMatchObject({
      code: 'CANCELLED',
    })
    await api.movesResume()
    await ui.press('Show plan')
    await ui.press('Start rebalance')
    await ui.see(/The rebalance has finished: [1-9]/)
    expect(await Array.fromAsync(api.rebalance({ isDryRun: true }))).toMatchObject([{ left: 0 }])
    await ui.expectAccessible()
  })

  it('promises a repair only of a pin that has another replica', async ({ ui, peer, stage }) => {
    const other = stage.cluster.peers[1] as Peer
    const [single, twice] = [await stage.addOn([other], 'single'), await stage.addOn([peer, other], 'twice')]
    for (const cid of [single, twice]) await flipBit({ peer: other }, cid, new SeededRandom(1))
    await ui.open('tools')
    await ui.press('Verify')
    const faultOf = (name: string) => ui.page.locator('.results li li', { hasText: `${name}: ` }).textContent()
    expect(await faultOf('single')).toMatch(/is corrupt.*add the content again/)
    expect(await faultOf('single')).not.toContain('being repaired')
    expect(await faultOf('twice')).toContain('being repaired')
    await ui.expectTidy('verify')
    await stage.confirmed(twice, 2)
    await ui.open('')
    await ui.see('All peers are up, but none has an intact replica')
  })
}
