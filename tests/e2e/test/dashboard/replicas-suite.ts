import { buffer } from 'node:stream/consumers'
import { CarWriter } from '@ipld/car'
import { CID } from 'multiformats/cid'
import { expect } from 'vitest'
import { type DashboardTab, textFile } from '../../src/dashboard-tab.ts'
import { cidOf } from '../../src/pins.ts'
import { it } from './stage.ts'
import { badgeOf } from './three-peers.ts'

/** No peer has this content. */
const LOST = cidOf('lost')

async function carOf(text: string): Promise<Buffer> {
  const cid = CID.parse(cidOf(text))
  const { writer, out } = CarWriter.create([cid])
  const [car] = await Promise.all([
    buffer(out),
    writer.put({ cid, bytes: Buffer.from(text) }).then(() => writer.close()),
  ])
  return car
}

/** The form keeps its options until the page is loaded again. */
async function openUploadOptions(ui: DashboardTab): Promise<void> {
  ui.discardAfterTest()
  await ui.openUploadForm()
  await ui.page.getByText(/^Options/).click()
}

export function replicasSuite(): void {
  it('uploads with options', async ({ ui }) => {
    const { page } = ui
    await openUploadOptions(ui)
    await ui.type('Pin name', 'site')
    await page.getByLabel('Replication factor').selectOption('Custom')
    await ui.type('Minimum', '3')
    await ui.type('Maximum', '4')
    await page.getByLabel('Expires').fill('2099-01-02')
    await ui.type('Metadata key 1', 'team')
    await page.keyboard.press('Tab')
    await page.keyboard.type('web=1')
    await page.getByLabel('CID version').selectOption('0')
    await ui.expectAccessible()
    await ui.upload(textFile('site'))
    await ui.see(/^Pinned$/)
    expect(await (await ui.request('/allocations?name=site')).json()).toMatchObject({
      cid: expect.stringMatching(/^Qm/),
      expire_at: new Date(2099, 0, 2).toISOString().replace('.000', ''),
      metadata: { team: 'web=1' },
      replication_factor_min: 3,
      replication_factor_max: 4,
    })
  })

  it('imports a CAR file to one peer, from which another fetches it', async ({ ui, api, stage }) => {
    const cid = cidOf('exported')
    await openUploadOptions(ui)
    for (const label of ['Import a CAR file', 'Upload to this peer only']) await ui.page.getByLabel(label).check()
    const car = { name: 'exported.car', bytes: await carOf('exported') }
    await Promise.all([ui.page.waitForRequest(/\/add\?.*local=true/), ui.upload(car)])
    expect(await ui.page.locator('.result .mono').textContent()).toContain(cid)
    await stage.confirmed(cid, 2)
    expect(String(await buffer(api.cat(`/ipfs/${cid}`)))).toBe('exported')
  })

  it('changes only the edited field, and verifies a pin', async ({ ui, api, stage }) => {
    const { cluster, peer } = stage
    const cid = await stage.addOn(cluster.peers, '=Report, "final" \u202egpj.exe', {
      metadata: { 'a=b': 'one\r\ntwo' },
      expireAt: BigInt(Date.parse('2099-01-02T03:04:05Z')) * 1_000_000n,
      origins: [`/ip4/127.0.0.1/tcp/${peer.setup.ports.swarm}/p2p/${peer.id}`],
    })
    const before = await api.allocation(cid)
    await ui.open(`pins/${cid}`)
    await ui.press('Edit')
    await ui.type('Name', 'Audited.pdf')
    await ui.page.keyboard.press('Enter')
    await ui.see('Options changed')
    expect(await api.allocation(cid)).toEqual({ ...before, name: 'Audited.pdf' })
    await stage.confirmed(cid, 3)
    await ui.press('Verify')
    await ui.see('Intact on 3 peers')
    await ui.expectAccessible()
  })

  it('edits a selection as one operation, and keeps the other options', async ({ ui, stage }) => {
    const { page } = ui
    const options = { expireAt: 4_102_444_800n * 10n ** 9n, metadata: { team: 'web', old: '1' } }
    const cids = await Promise.all(['scan-a', 'scan-b'].map((name) => stage.addOn(stage.cluster.peers, name, options)))
    const stored = () =>
      Promise.all(cids.map(async (cid) => (await (await ui.request(`/allocations/${cid}`)).json()) as typeof changed))
    const changed = {
      replication_factor_min: 2,
      replication_factor_max: 2,
      allocations: expect.any(Array),
      expire_at: '0001-01-01T00:00:00Z',
      metadata: { team: 'web' },
    }
    const before = await stored()
    await ui.open('pins?search=scan-')
    await ui.see(/^2 pins$/)
    await page.getByLabel('Select all loaded pins').check()
    await ui.press('Edit')
    await page.getByLabel('Replication factor').selectOption('Custom')
    await ui.type('Minimum', '2')
    await ui.type('Maximum', '1')
    await ui.press('Save')
    await ui.dialog.getByRole('alert').waitFor()
    expect(await page.getByText('interrupted').count()).toBe(0)
    await ui.type('Name', ' ')
    await ui.type('Maximum', '2')
    await page.getByLabel('Remove the expiry').check()
    await page.getByText('Set or remove metadata').click()
    await ui.type('Keys to remove', 'old')
    await ui.expectAccessible()
    await ui.press('Save')
    await ui.see('Changed 2 pins.')
    expect(await stored()).toEqual(before.map((pin) => ({ ...pin, ...changed })))
    await ui.open('history')
    await ui.type('Search history', 'scan-b')
    await page.waitForURL(/search=scan-b/)
    await ui.see(/^Changed 2 pins: scan-., scan-.$/)
    await ui.press(/^Undo operation/)
    await ui.confirm('Undo')
    await ui.see('Restored 2 pins.')
    expect(await stored()).toMatchObject(before.map(({ metadata, expire_at }) => ({ metadata, expire_at })))
  })

  it('pins a CID with the keyboard, and explains why it is stuck', async ({ ui }) => {
    const { page } = ui
    await ui.open('pins')
    const entry = page.locator('dialog input:focus')
    await ui.button('Pin').press('Enter')
    await entry.waitFor()
    await page.keyboard.press('Escape')
    await page.locator('dialog').waitFor({ state: 'detached' })
    expect(await page.evaluate('document.activeElement.innerText')).toBe('Pin')
    await page.keyboard.press('Enter')
    await entry.waitFor()
    await page.keyboard.insertText(`https://gateway.example/ipfs/${LOST}`)
    await page.keyboard.press('Tab')
    await page.keyboard.type('lost')
    await ui.see(/Will be allocated to/)
    await ui.dialog.getByRole('button', { name: 'Pin' }).press('Enter')
    await ui.heading('lost').waitFor()
    await ui.see(/not searched: there are no routers/)
    await ui.press('Recover')
    await ui.see('Retrying 1 pin.')
    await ui.open('pins')
    await page.getByLabel('Status').selectOption('Expiring within a week')
    await ui.see('No matching pins.')
    await page.getByLabel('Status').selectOption('In progress')
    await ui.see(/^1 pin$/)
    await ui.link('lost').waitFor()
  })

  it('counts, lists and colours a pin without any replica, and shows sizes', async ({ ui, api, stage }) => {
    await api.pin(LOST, { name: 'lost' })
    await stage.confirmed(await stage.add('x'.repeat(100_000), { name: 'whole' }), 2)
    await ui.open('')
    await ui.follow('Show: 1 pin is not fetched yet')
    await badgeOf(ui, 'lost', 'bad', /^0 of 2 pinned/).waitFor()
    expect(await ui.link('whole').count()).toBe(0)
    await ui.page.getByLabel('Status').selectOption('All pins')
    await ui.row('whole').getByText('100 kB').waitFor()
    await ui.expectAccessible()
  })

  it('links from the pin errors to a pin that is being retried', async ({ ui, api }) => {
    await api.pin(LOST, { name: 'lost' })
    const failing = { name: 'ClusterPinsFail', severity: 'warning', summary: '1 replica failed to pin', fix: 'Wait.' }
    await ui.editOverview((real) => ({
      ...JSON.parse(JSON.stringify(real).replace('"failed":0', '"failed":1')),
      conditions: [failing],
    }))
    await ui.load('')
    await ui.follow('Show: 1 replica failed to pin')
    await ui.see('No matching pins.')
    await ui.expectAccessible()
    await ui.follow('In progress')
    await ui.link('lost').waitFor()
  })
}
