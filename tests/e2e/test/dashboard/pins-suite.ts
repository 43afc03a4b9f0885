import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { violationsOn } from '../../src/accessibility.ts'
import { NEEDS_CHROMIUM, openBrowser } from '../../src/browser.ts'
import { TestCluster } from '../../src/cluster.ts'
import type { Peer } from '../../src/peer.ts'
import { addText, allocations, cidOf, pin, pinnedEverywhere, unpin } from '../../src/pins.ts'

const LOGS = 120
const REPORT = '=Quarterly report, "final" \u202egpj.exe'

describe('the pin pages of the dashboard', NEEDS_CHROMIUM, () => {
  let cluster: TestCluster
  let crdt: TestCluster
  let browser: Browser
  let page: Page
  let first: Peer
  let last: Peer
  let lone: Peer
  let report = ''
  const errors: string[] = []

  const open = (path: string, peer = first) => page.goto(`${peer.restUrl}/ui/#/${path}`)
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const field = (label: string) => page.getByLabel(label, { exact: true })
  const json = async (path: string) =>
    (await (await fetch(`${first.restUrl}${path}`)).json()) as Record<string, unknown>
  const expectAccessible = async () => expect(await violationsOn(page)).toEqual([])
  /** Types wherever the focus is, as a user does, so that a lost focus loses keys. */
  const type = async (label: string | RegExp, text: string) => {
    await page.getByLabel(label).first().focus()
    await page.keyboard.press('ControlOrMeta+a')
    await page.keyboard.type(text)
  }
  const upload = (text: string) =>
    page.getByLabel('Choose files').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from(text) })
  const exported = async () => {
    const [download] = await Promise.all([page.waitForEvent('download'), press('Export CSV')])
    return readFileSync(await download.path(), 'utf8')
      .trimEnd()
      .split('\r\n')
      .slice(1)
  }

  beforeAll(async () => {
    ;[cluster, crdt] = await Promise.all([TestCluster.create(), TestCluster.create()])
    const peers = await cluster.addPeers(3)
    ;[first, , last] = peers as [Peer, Peer, Peer]
    for (const peer of peers) await peer.configure({ 'ipfs_connector.embedded.pin_timeout': '2s' })
    await first.configure({ 'api.gateway.http_listen_multiaddress': '/ip4/127.0.0.1/tcp/0' })
    lone = await crdt.addPeer({ consensus: 'crdt' })
    lone.start()
    ;[browser] = await Promise.all([openBrowser(), cluster.startFixed(), lone.ready()])
    page = await browser.newPage({ viewport: { width: 1280, height: 900 } })
    page.setDefaultTimeout(20_000)
    page.on('pageerror', (err) => errors.push(err.message))
    const options = new URLSearchParams({
      name: REPORT,
      'meta-a=b': 'one\r\ntwo',
      'expire-at': '2099-01-02T03:04:05Z',
      replication: '3',
      origins: `/ip4/127.0.0.1/tcp/${last.setup.ports.swarm}/p2p/${last.id}`,
    })
    report = await addText(first, 'report', 'report', `&cid-version=1&${options}`)
    await pin(first, cidOf('lost'), '?name=holiday-videos-2019.tar&replication=1')
    for (let i = 0; i < LOGS; i++) await addText(first, 'log', `log ${i}`, `&name=postgres-wal-${i}.gz&replication=1`)
    await pinnedEverywhere(first, report, peers)
  })

  afterAll(async () => {
    await browser?.close()
    await Promise.all([cluster, crdt].map((each) => each?.[Symbol.asyncDispose]()))
  })

  it('keeps the focus while searching, and exports and copies what matches', async () => {
    await open('pins')
    await type('Search pins', 'quar')
    await see(/^1 pin$/)
    await page.keyboard.type('terly')
    await page.waitForURL(/search=quarterly/)
    await see('\\u202egpj.exe')
    expect(await exported()).toEqual([
      expect.stringContaining(`"${report}","'=Quarterly report, ""final"" \\u202egpj.exe",6,`),
    ])
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await page.getByRole('button', { name: /^Copy CID of =Quarterly/ }).click()
    await see('Copied.')
    expect(await page.evaluate('navigator.clipboard.readText()')).toBe(report)
  })

  it('unpins exactly the pins that matched, and undoes that from the history after a preview', async () => {
    await field('Select all loaded pins').check()
    await see('1 selected')
    await type('Search pins', 'postgres')
    await see('100 pins so far')
    expect(await page.locator('.selection').count()).toBe(0)
    expect(await exported()).toHaveLength(LOGS)
    await field('Select all loaded pins').check()
    await expectAccessible()
    await press('Select all that match')
    await see(`${LOGS} selected`)
    await press('Unpin')
    await see(`Unpin ${LOGS} pins?`)
    const late = await addText(first, 'log', 'late', '&name=postgres-late&replication=1')
    await press('Unpin')
    await see(`Unpinned ${LOGS} pins.`)
    expect(await allocations(first, '?search=postgres')).toEqual(new Set([late]))

    await page.getByRole('link', { name: 'History' }).click()
    await see('content kept until')
    await expectAccessible()
    await page
      .getByRole('button', { name: /^Undo operation/ })
      .first()
      .click()
    await see(`${LOGS} pins will be pinned again.`)
    await expectAccessible()
    expect((await allocations(first, '?search=postgres')).size).toBe(1)
    await page.getByRole('dialog').getByRole('button', { name: 'Undo' }).click()
    await see(`Restored ${LOGS} pins.`)
    expect((await allocations(first, '?search=postgres')).size).toBe(LOGS + 1)
  })

  it('changes only the edited field, and verifies a pin', async () => {
    const before = await json(`/allocations/${report}`)
    await open(`pins/${report}`)
    await press('Edit')
    await type('Name', 'Quarterly report 2026, audited.pdf')
    await expectAccessible()
    await page.keyboard.press('Enter')
    await see('Options changed')
    const changed = { name: 'Quarterly report 2026, audited.pdf' }
    expect(await json(`/allocations/${report}`)).toEqual({ ...before, ...changed })
    await press('Verify')
    await see('Intact on 3 peers')
    await expectAccessible()
  })

  it('keeps the name of a CID that is pinned or uploaded again', async () => {
    const before = await json(`/allocations/${report}`)
    await open('pins')
    await press('Pin')
    await type(/^Content/, report)
    // Submit before the preview has arrived.
    await page.keyboard.press('Enter')
    await see('This CID is already pinned as Quarterly report')
    await expectAccessible()
    await press('Cancel')
    await open('add')
    await upload('report')
    await see(/^This content was pinned already, and keeps its name "Quarterly report/)
    expect(await json(`/allocations/${report}`)).toMatchObject({ name: before.name, metadata: before.metadata })
    // The upload has ended the expiry.
    await first.ctlOk('undo', report)
    await press('Add more')
  })

  it('makes a direct pin recursive when its content is uploaded', async () => {
    await pin(first, cidOf('direct'), '?mode=direct&name=direct&replication=1')
    await upload('direct')
    await expect
      .poll(() => json(`/allocations/${cidOf('direct')}`))
      .toMatchObject({ name: 'direct', mode: 'recursive' })
    await press('Add more')
  })

  it('replaces an expired pin when its content is uploaded', async () => {
    const cid = await addText(first, 'expired', 'expired', '&cid-version=1&expire-in=1s')
    const expiry = Date.parse(String((await json(`/allocations/${cid}`)).expire_at))
    await expect.poll(() => Date.now(), { timeout: 5_000 }).toBeGreaterThan(expiry)
    await upload('expired')
    await press('Add more')
    expect(await json(`/allocations/${cid}`)).toMatchObject({ name: 'a.txt', expire_at: '0001-01-01T00:00:00Z' })
  })

  it('does not let the Undo of a notice overwrite a newer pin', async () => {
    const cid = cidOf('expired')
    await open(`pins/${cid}`)
    await press('Unpin')
    await page.getByRole('dialog').getByRole('button', { name: 'Unpin' }).click()
    await see('Unpinned a.txt.')
    await pin(first, cid, '?name=newer')
    await press('Undo')
    await see('has been pinned again')
    expect(await json(`/allocations/${cid}`)).toMatchObject({ name: 'newer' })
    await unpin(first, cid)
    await open('add')
    await page.reload()
  })

  it('uploads with options', async () => {
    await page.getByText(/^Options/).click()
    await type('Pin name', 'site')
    await page.getByLabel('Replication factor').selectOption('Custom')
    await type('Maximum', '2')
    await page.getByLabel('Expires').fill('2099-01-02')
    await type('Metadata key 1', 'team')
    await page.keyboard.press('Tab')
    await page.keyboard.type('web=1')
    await page.getByLabel('CID version').selectOption('0')
    await expectAccessible()
    await upload('site')
    await see(/^Pinned$/)
    expect(await json('/allocations?name=site')).toMatchObject({
      cid: expect.stringMatching(/^Qm/),
      expire_at: new Date(2099, 0, 2).toISOString().replace('.000', ''),
      metadata: { team: 'web=1' },
      replication_factor_min: 2,
      replication_factor_max: 2,
    })
  })

  /** Uploads a file with the options that `choose` sets on a fresh form, and returns the CID that the page shows. */
  const uploadWith = async (file: string, choose: () => Promise<void>) => {
    await page.reload()
    await page.getByText(/^Options/).click()
    await choose()
    await page.getByLabel('Choose files').setInputFiles(file)
    return (await page.locator('.result .mono').textContent())?.split(/\s/)[0] ?? ''
  }

  it.each([
    ['--hash=sha2-512', () => type('Hash function', 'sha2-512')],
    ['--chunker=size-1000', () => type('Chunker', 'size-1000')],
    ['--layout=trickle', () => page.getByLabel('trickle layout').check()],
    ['--wrap-with-directory', () => page.getByLabel('Wrap in a directory').check()],
  ])('uploads to the same CID as ctl add %s', async (flag, choose) => {
    const file = join(cluster.folder, 'notes.txt')
    const text = flag.repeat(200)
    writeFileSync(file, text)
    const cid = await uploadWith(file, choose)
    expect(cid).not.toBe(cidOf(text))
    expect(await first.ctlOk('add', '-Q', '--cid-version=1', flag, file)).toBe(`${cid}\n`)
  })

  it('imports a CAR file from another cluster to one peer, from which the others fetch it', async () => {
    const cid = await addText(lone, 'exported', 'exported')
    const file = join(cluster.folder, 'exported.car')
    writeFileSync(file, await (await fetch(`${lone.restUrl}/content/ipfs/${cid}?format=car`)).bytes())
    const choose = async () => {
      for (const label of ['Import a CAR file', 'Upload to this peer only']) await page.getByLabel(label).check()
    }
    const [shown] = await Promise.all([uploadWith(file, choose), page.waitForRequest(/\/add\?.*local=true/)])
    expect(shown).toBe(cid)
    await pinnedEverywhere(first, cid, cluster.peers)
    expect(await last.ctlOk('cat', cid)).toBe('exported')
  })

  it('edits a selection as one operation, and keeps the other options', async () => {
    const options = '&replication=3&expire-in=99h&meta-team=web&meta-old=1'
    const cids = await Promise.all(
      ['scan-a', 'scan-b'].map((name) => addText(first, name, name, `&name=${name}${options}`)),
    )
    const stored = () => Promise.all(cids.map((cid) => json(`/allocations/${cid}`)))
    const before = await stored()
    await open('pins?search=scan-')
    await see(/^2 pins$/)
    await field('Select all loaded pins').check()
    await press('Edit')
    await page.getByLabel('Replication factor').selectOption('Custom')
    await type('Maximum', '1')
    await press('Save')
    await page.getByRole('dialog').getByRole('alert').waitFor()
    expect(await page.getByText('interrupted').count()).toBe(0)
    await type(/^Name/, ' ')
    await type('Maximum', '2')
    await field('Remove the expiry').check()
    await page.getByText('Set or remove metadata').click()
    await type('Keys to remove', 'old')
    await expectAccessible()
    await press('Save')
    await see('Changed 2 pins.')
    const changed = {
      replication_factor_min: 2,
      replication_factor_max: 2,
      allocations: expect.any(Array),
      expire_at: '0001-01-01T00:00:00Z',
      metadata: { team: 'web' },
    }
    expect(await stored()).toEqual(before.map((pin) => ({ ...pin, ...changed })))
    await open('history')
    await type('Search history', 'scan-b')
    await page.waitForURL(/search=scan-b/)
    await see(/^Changed 2 pins: scan-., scan-.$/)
    await page.getByRole('button', { name: /^Undo operation/ }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Undo' }).click()
    await see('Restored 2 pins.')
    expect(await stored()).toMatchObject(before.map(({ metadata, expire_at }) => ({ metadata, expire_at })))
  })

  it('edits, removes and restores versions without mentioning accounts', async () => {
    const [older, newer] = await Promise.all([addText(first, '', 'home 1'), addText(first, '', 'home 2')])
    for (const cid of [older, newer]) await first.ctlOk('pin', 'set', '--keep=2', 'website', cid)
    await unpin(first, newer)
    await open(`pins/${newer}`)
    await page.reload()
    await see('A version of website')
    await press('Edit')
    await page.getByLabel('Replication factor').selectOption('Custom')
    await press('Save')
    await see('Changed 1 pin.')
    expect(await json(`/allocations/${newer}`)).toMatchObject({ name: 'website', replication_factor_max: 1 })
    expect(await page.locator('main').textContent()).not.toMatch(/request|admin|account/i)
    await expectAccessible()
    await page.getByRole('paragraph').getByRole('link', { name: 'website' }).click()
    await see(/^2 pins$/)
    await field('Select all loaded pins').check()
    await press('Unpin')
    await page.getByRole('dialog').getByRole('button', { name: 'Unpin' }).click()
    await see('Unpinned 2 pins.')
    for (const cid of [older, newer]) expect(await allocations(first)).not.toContain(cid)
    await press('Undo')
    await see(/^Restored/)
    expect(await first.ctlOk('pin', 'versions', '-q', 'website')).toBe(`${newer}\n${older}\n`)
  })

  it('sorts by size, and lists a site without its record', async () => {
    const folder = join(cluster.folder, 'blog')
    mkdirSync(folder)
    writeFileSync(join(folder, 'index.html'), 'x'.repeat(50_000))
    await first.ctlOk('publish', '--name', 'blog', folder)
    await addText(first, 'draft', 'a draft', '&name=blog-draft')
    expect((await allocations(first, '?search=blog')).size).toBe(3)
    const names = () => page.locator('.pins .what a').allTextContents()
    await open('pins?search=blog')
    await see(/^2 pins$/)
    await open('pins')
    await press('Size')
    await expect.poll(async () => (await names())[0]).toBe('blog')
    await expectAccessible()
  })

  it('shows the attempts and the next retry of a failed pin', async () => {
    await open(`pins/${cidOf('lost')}`)
    await see(/\d+ attempts?, next retry in/)
    await expectAccessible()
  })

  it('is amber with a peer down, still serves the content, and is calm during maintenance', async () => {
    await last.kill()
    await open('pins?search=quarterly&state=under-replicated')
    await page.locator('.badge.warn', { hasText: '2 of 3 pinned, 1 peer unreachable' }).waitFor()
    expect(await exported()).toEqual([expect.stringContaining('"2099-01-02T03:04:05Z",3,3')])
    await page.getByRole('link', { name: /^Quarterly/ }).click()
    await see('This peer or its IPFS node is unreachable.')
    const [download] = await Promise.all([page.waitForEvent('download'), page.locator('.files a').click()])
    expect(readFileSync(await download.path(), 'utf8')).toBe('report')
    await expectAccessible()
    await first.ctlOk('peers', 'maintenance', last.id)
    await page.reload()
    await page.locator('.badge.ok', { hasText: '2 of 3 pinned, 1 in maintenance' }).waitFor()
    expect(await page.locator('main .badge:is(.warn, .bad)').count()).toBe(0)
  })

  it('uploads, edits and undoes in crdt mode', async () => {
    await open('add', lone)
    await upload('crdt')
    await page.getByRole('link', { name: 'View pin' }).click()
    await press('Edit')
    await type('Name', 'renamed')
    await press('Save')
    await see('Options changed')
    await press('Unpin')
    await page.getByRole('dialog').getByRole('button', { name: 'Unpin' }).click()
    await see('Unpinned renamed.')
    await open('history', lone)
    await page.getByRole('listitem').filter({ hasText: 'Unpinned 1 pin' }).getByRole('button').click()
    await see('1 pin will be pinned again.')
    await page.getByRole('dialog').getByRole('button', { name: 'Undo' }).click()
    await see('Restored 1 pin.')
    expect(await allocations(lone, '?name=renamed')).toEqual(new Set([cidOf('crdt')]))
  })

  it('says which content an undo cannot bring back', async () => {
    const cid = cidOf('collected')
    await pin(lone, cid, '?name=tax')
    await unpin(lone, cid)
    await open('history?search=tax', lone)
    await page.reload()
    await page.getByRole('button', { name: /^Undo operation/ }).click()
    const gone = 'The content of 1 pin is missing: tax.'
    await see(gone)
    await expectAccessible()
    await press('Undo')
    await page.locator('.notice.bad', { hasText: gone }).waitFor()
    expect(await page.getByText('Restored').count()).toBe(0)
  })

  it('lists a change of a pin that has the same timestamp as the version before', async () => {
    const cid = await addText(lone, 'draft', 'draft', '&cid-version=1&name=draft')
    // Timestamps are stored in whole seconds.
    await page.route(`**/pins/${cid}/explain`, async (route) => {
      const body = await (await route.fetch()).json()
      await route.fulfill({ json: { ...body, pin: { ...body.pin, timestamp: '2026-01-02T03:04:05Z' } } })
    })
    onTestFinished(() => page.unrouteAll({ behavior: 'wait' }))
    await Promise.all([page.waitForResponse(new RegExp(`history.*${cid}`)), open(`pins/${cid}`, lone)])
    await pin(lone, cid, '?name=final')
    await see('Options changed')
  })

  it('gives a dialog the focus before the next key can arrive', async () => {
    await open(`pins/${await addText(lone, 'memo', 'memo')}`, lone)
    const hasFocus = await page.getByRole('button', { name: 'Edit' }).evaluate(async (button) => {
      button.click()
      // Preact renders in a microtask.
      await Promise.resolve()
      return button.ownerDocument.activeElement.matches('dialog input')
    })
    expect(hasFocus).toBe(true)
  })

  it('has no script errors', () => expect(errors).toEqual([]))
})
