import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { NEEDS_CHROMIUM, openBrowser } from '../src/browser.ts'
import { AS_USER, DashboardTab, WITH_USER } from '../src/dashboard-tab.ts'
import { PeerWithKubo } from '../src/peer-with-kubo.ts'
import { freePorts } from '../src/ports.ts'

it('the dashboard of a peer with Kubo shares, collects and verifies content', NEEDS_CHROMIUM, async () => {
  const [port] = await freePorts(1)
  await using one = await PeerWithKubo.start({
    ...WITH_USER,
    'api.gateway': { http_listen_multiaddress: `/ip4/127.0.0.1/tcp/${port}`, serve: 'published', domains: [] },
  })
  const { peer, kubo } = one
  await using browser = await openBrowser()
  await using ui = (await DashboardTab.create(browser)).connect(peer.restUrl, AS_USER)
  const { page } = ui
  await ui.open('')
  await ui.see('Cluster is healthy')

  const file = { name: 'report.bin', bytes: randomBytes(1_100_000) }
  await ui.openUploadForm()
  await ui.upload(file)
  const url = await ui.share(file.name)
  await ui.press('Done')
  await ui.follow('View pin')
  const { name, bytes } = await ui.download(page.locator('.files a'))
  expect([name, bytes.equals(file.bytes)]).toEqual([file.name, true])
  const cid = /\/pins\/(\w+)/.exec(page.url())?.[1] ?? ''
  await ui.open(`peers/${peer.id}`)
  await ui.see((await kubo.ipfs('id', '-f', '<id>')).trim(), '1 pin would be unavailable')
  expect(await kubo.ipfs('pin', 'ls', cid)).toContain('recursive')
  await ui.expectTidy('kubo-peer')

  await kubo.ipfs('add', '--pin=false', await one.file('garbage'))
  await ui.open('tools')
  await ui.pressAndConfirm('Collect garbage')
  await ui.see(/Removed [1-9]\d* blocks?.* on 1 peer/)
  expect(Buffer.from(await (await fetch(url)).arrayBuffer()).equals(file.bytes)).toBe(true)

  await page.getByLabel('Read every block').check()
  await ui.press('Verify')
  await ui.see('No fault was found on 1 peer.')
  await kubo.damage((await kubo.ipfs('refs', cid)).split('\n')[0] ?? '')
  await ui.press('Verify')
  await ui.see(/does not match its hash.*add the content again/)
  expect(await page.getByText('being repaired').count()).toBe(0)
  await ui.expectTidy('kubo-tools')
})
