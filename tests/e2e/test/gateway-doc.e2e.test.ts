import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { NEEDS_CADDY, startCaddy } from '../src/caddy.ts'
import { TestCluster } from '../src/cluster.ts'
import { enableGateway } from '../src/gateway.ts'
import { pageText } from '../src/pages.ts'
import { freePorts } from '../src/ports.ts'
import { blocksIn, inTerminal } from '../src/terminal.ts'

/** An exit code of curl. */
const HANDSHAKE_FAILED = 35

it('the Caddyfile serves what is published over HTTPS, and gets no other certificate', NEEDS_CADDY, async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  const page = await pageText('gateway')
  const { http_listen_multiaddress: _, ...section } = JSON.parse(`{${blocksIn(page, 'json')[0]}}`).api.gateway
  const gateway = await enableGateway(peer, section)
  await cluster.startFixed()
  const [http, https, ask] = await freePorts(3)
  const [caddyfile = ''] = blocksIn(page, 'caddyfile')
  await using caddy = await startCaddy(
    cluster.folder,
    caddyfile.replace(/:809[01]\b/g, (port) => `:${port === ':8090' ? gateway : ask}`),
    [`http_port ${http}`, `https_port ${https}`],
  )
  const run = (command: string) => inTerminal(cluster.folder, [`export IPFS_CLUSTER_HOST=${peer.restUrl}`, command])
  const outputOf = async (command: string) => {
    const { code, stdout, stderr } = await run(command)
    expect(code, `${command}: ${stdout}${stderr}`).toBe(0)
    return stdout.trim()
  }
  const curl = `curl -sSfL --noproxy '*' --cacert ${caddy.rootCertificate} --connect-to ::127.0.0.1:${https}`

  await outputOf('mkdir site && echo hello > site/index.html && echo shared > a.txt && echo private > b.txt')
  await outputOf('ipfs-cluster-ctl publish site --name blog')
  await outputOf('ipfs-cluster-ctl publish site --name shop --domain www.example.org')
  const link = await outputOf('ipfs-cluster-ctl publish a.txt')
  const unpublished = await outputOf('ipfs-cluster-ctl add -Q --cid-version 1 b.txt')

  expect(await outputOf(`${curl} https://www.example.org`)).toBe('hello')
  expect(await outputOf(`${curl} https://blog.example.net`)).toBe('hello')
  // Caddy obtains the certificate of a listed name in the background.
  await eventually(() => outputOf(`${curl} https://example.net/ipfs/bafkqaaa`))
  expect(await outputOf(`${curl} '${link}'`)).toBe('shared')
  for (const host of ['other.example.org', 'other.example.net', `${unpublished}.ipfs.example.net`])
    expect((await run(`${curl} https://${host}`)).code, host).toBe(HANDSHAKE_FAILED)
})
