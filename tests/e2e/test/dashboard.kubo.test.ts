import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { NEEDS_CHROMIUM, openBrowser } from '../src/browser.ts'
import { expectTidy, saved, visit, WITH_USER } from '../src/dashboard-visit.ts'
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
  const { page, logIn, open, press, see, share } = await visit(browser, `${peer.restUrl}/ui/`)
  await logIn()
  await see('Cluster is healthy')

  const file = { name: 'report.bin', bytes: randomBytes(3_000_000) }
  await open('add')
  const url = await share(file.name, file.bytes)
  await page.getByRole('link', { name: 'View pin' }).click()
  expect(await saved(page, () => page.locator('.files a').click())).toEqual(file)
  const cid = /\/pins\/(\w+)/.exec(page.url())?.[1] ?? ''
  expect(await kubo.ipfs('pin', 'ls', cid)).toContain('recursive')
  await open(`peers/${peer.id}`)
  await see((await kubo.ipfs('id', '-f', '<id>')).trim())
  await see('1 pin would be unavailable')
  await expectTidy(page, 'kubo-peer')

  await kubo.ipfs('add', '--pin=false', await one.file('garbage'))
  await open('tools')
  await press('Collect garbage')
  await page.getByRole('dialog').getByRole('button', { name: 'Collect garbage' }).click()
  await see(/Removed [1-9]\d* blocks?.* on 1 peer/)
  expect(Buffer.from(await (await fetch(url)).arrayBuffer()).equals(file.bytes)).toBe(true)

  await page.getByLabel('Read every block').check()
  await press('Verify')
  await see('No fault was found on 1 peer.')
  await kubo.damage((await kubo.ipfs('refs', cid)).split('\n')[0] ?? '')
  await press('Verify')
  await see(/does not match its hash.*add the content again/)
  expect(await page.getByText('being repaired').count()).toBe(0)
  await expectTidy(page, 'kubo-tools')
})
