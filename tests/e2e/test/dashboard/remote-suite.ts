import { randomBytes } from 'node:crypto'
import { skipFor } from '@cluster/testkit'
import { expect } from 'vitest'
import { LabCluster } from '../../lab/cluster.ts'
import { labObstacle } from '../../lab/namespace.ts'
import { openBrowserOn } from '../../src/browser.ts'
import { NEEDS_CADDY, startCaddy } from '../../src/caddy.ts'
import { TestCluster } from '../../src/cluster.ts'
import { AS_USER, DashboardTab, type File, WITH_USER } from '../../src/dashboard-tab.ts'
import { enableGateway } from '../../src/gateway.ts'
import { freePorts } from '../../src/ports.ts'
import { it, PATIENT } from './stage.ts'

const NEEDS_LAB = skipFor(await labObstacle())
/** It has more than one block. */
const FILE = { name: 'Grüße 2026.bin', bytes: randomBytes(1_100_000) }

/** `toEqual` would take seconds to compare the bytes one by one. */
function expectFile({ name, bytes }: File): void {
  expect([name, bytes.equals(FILE.bytes)]).toEqual([FILE.name, true])
}

export function remoteSuite(): void {
  it('works under a path of a TLS proxy, and notices a frozen or dead peer', NEEDS_CADDY, async ({ browser }) => {
    await using cluster = await TestCluster.create()
    const peer = await cluster.addPeer()
    const [http, https] = await freePorts(2)
    const [admin, files] = [`https://admin.localhost:${https}`, `https://files.localhost:${https}`]
    await peer.configure(WITH_USER)
    const gateway = await enableGateway(peer, { serve: 'published', domains: [], public_url: files })
    await cluster.startFixed(cluster.peers, PATIENT.timeoutMs)
    await using _ = await startCaddy(
      cluster.folder,
      `{\n}\n${admin} {\nhandle_path /cluster/* {\nreverse_proxy ${peer.restUrl}\n}\n}\n` +
        `${files} {\nreverse_proxy 127.0.0.1:${gateway}\n}\n`,
      [`http_port ${http}`, `https_port ${https}`],
    )
    // The certificate is from Caddy's own authority.
    await using ui = await DashboardTab.create(browser, { ignoreHTTPSErrors: true })
    const { page } = ui
    // Caddy issues its certificates after it has started to listen.
    await expect.poll(() => page.goto(`${admin}/cluster/ui`).then(Boolean, () => false)).toBe(true)
    await ui.logIn()
    await ui.follow('Add')
    expect(await page.context().cookies()).toMatchObject([{ secure: true, httpOnly: true }])

    await ui.upload(FILE)
    const url = await ui.share(FILE.name)
    await ui.press('Done')
    expect(new URL(url).origin).toBe(files)
    await ui.follow('Public')
    expectFile(await ui.download(page.getByRole('link', { name: url })))
    await ui.follow(FILE.name)
    expectFile(await ui.download(page.locator('.files a')))
    await ui.follow('Overview')
    // Only the stream of changes can have brought this line.
    await page.locator('.activity').getByRole('link', { name: FILE.name }).waitFor()

    await ui.see('Cluster is healthy')
    peer.signal('SIGSTOP')
    await ui.see('This peer is unreachable.', 'The health of the cluster is unknown')
    await ui.expectTidy('frozen')
    peer.signal('SIGCONT')
    await ui.see('Cluster is healthy')
    // The proxy now responds in place of the peer.
    await peer.kill()
    await ui.see('This peer is unreachable.')
  })

  it('shares a link that a stranger on another machine can open, until it ends', NEEDS_LAB, async ({ browser }) => {
    await using cluster = await LabCluster.create()
    const [peer, host] = await Promise.all([cluster.addPeer('10.0.0.1/24'), cluster.lab.addHost('10.0.0.2/24')])
    await peer.configure({
      ...WITH_USER,
      'api.gateway': {
        http_listen_multiaddress: '/ip4/0.0.0.0/tcp/8090',
        serve: 'published',
        public_url: 'http://10.0.0.1:8090',
      },
    })
    peer.start()
    await peer.ready(PATIENT.timeoutMs)
    await using owner = (await DashboardTab.create(browser)).connect(peer.restUrl, AS_USER)
    await owner.openUploadForm()
    await owner.upload(FILE)
    const url = await owner.share(FILE.name)
    await owner.press('Done')

    await using far = await openBrowserOn(host.namespace.enter)
    await using stranger = await DashboardTab.create(far)
    const { page } = stranger
    await page.goto(`data:text/html,${encodeURIComponent(`<a href="${url}">the link</a>`)}`)
    expectFile(await stranger.download(stranger.link('the link')))
    await owner.open('public')
    await owner.press(`Stop sharing ${FILE.name}`)
    await owner.see('has ended')
    expect((await page.goto(url))?.status()).toBe(404)
    await expect(page.goto('http://10.0.0.1:9094/ui/')).rejects.toThrow('ERR_CONNECTION_REFUSED')
  })
}
