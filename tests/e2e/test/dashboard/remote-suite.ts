import { randomBytes } from 'node:crypto'
import { skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { LabCluster } from '../../lab/cluster.ts'
import { labObstacle } from '../../lab/namespace.ts'
import { NEEDS_CHROMIUM, openBrowser, openBrowserOn } from '../../src/browser.ts'
import { NEEDS_CADDY, startCaddy } from '../../src/caddy.ts'
import { TestCluster } from '../../src/cluster.ts'
import { expectTidy, saved, visit, WITH_USER } from '../../src/dashboard-visit.ts'
import { enableGateway } from '../../src/gateway.ts'
import { freePorts } from '../../src/ports.ts'

const obstacle = await labObstacle()
const FILE = { name: 'Grüße 2026.bin', bytes: randomBytes(1_500_000) }

describe('the dashboard', NEEDS_CHROMIUM, () => {
  it('works under a path of a proxy with TLS, and notices a frozen or dead peer behind it', NEEDS_CADDY, async () => {
    await using cluster = await TestCluster.create()
    const peer = await cluster.addPeer()
    const [http, https] = await freePorts(2)
    const [admin, files] = [`https://admin.localhost:${https}`, `https://files.localhost:${https}`]
    await peer.configure(WITH_USER)
    const gateway = await enableGateway(peer, { serve: 'published', domains: [], public_url: files })
    await cluster.startFixed()
    await using _ = await startCaddy(
      cluster.folder,
      `{\n}\n${admin} {\nhandle_path /cluster/* {\nreverse_proxy ${peer.restUrl}\n}\n}\n` +
        `${files} {\nreverse_proxy 127.0.0.1:${gateway}\n}\n`,
      [`http_port ${http}`, `https_port ${https}`],
    )
    await using browser = await openBrowser()
    // The certificate is from Caddy's own authority.
    const view = await visit(browser, `${admin}/cluster/ui`, { ignoreHTTPSErrors: true })
    const { page, open, see } = view
    await view.logIn()
    expect(await page.context().cookies()).toMatchObject([{ secure: true, httpOnly: true }])

    await open('add')
    const url = await view.share(FILE.name, FILE.bytes)
    expect(new URL(url).origin).toBe(files)
    await open('public')
    expect(await saved(page, () => page.getByRole('link', { name: url }).click())).toEqual(FILE)
    await page.getByRole('link', { name: FILE.name, exact: true }).click()
    expect(await saved(page, () => page.locator('.files a').click())).toEqual(FILE)
    await open('')
    // Only the stream of changes can have brought this line.
    await page.locator('.activity').getByRole('link', { name: FILE.name }).waitFor()

    await see('Cluster is healthy')
    peer.signal('SIGSTOP')
    await see('This peer is unreachable.')
    await see('The health of the cluster is unknown')
    await expectTidy(page, 'frozen')
    peer.signal('SIGCONT')
    await see('Cluster is healthy')
    // The proxy now responds in place of the peer.
    await peer.kill()
    await see('This peer is unreachable.')
  })

  it('shares a link that a stranger on another machine can open, until it is stopped', skipFor(obstacle), async () => {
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
    await peer.ready()
    await using near = await openBrowser()
    await using far = await openBrowserOn(host.namespace.enter)
    const owner = await visit(near, `${peer.restUrl}/ui/#/add`)
    await owner.logIn()
    const url = await owner.share(FILE.name, FILE.bytes)

    const { page } = await visit(far, `data:text/html,${encodeURIComponent(`<a href="${url}">the link</a>`)}`)
    expect(await saved(page, () => page.getByRole('link').click())).toEqual(FILE)
    await owner.open('public')
    await owner.press(`Stop sharing ${FILE.name}`)
    await owner.see('has ended')
    expect((await page.goto(url))?.status()).toBe(404)
    await expect(page.goto('http://10.0.0.1:9094/ui/')).rejects.toThrow('ERR_CONNECTION_REFUSED')
  })
})
