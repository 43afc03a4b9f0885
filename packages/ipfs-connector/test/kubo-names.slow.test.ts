import { buffer } from 'node:stream/consumers'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { stream, tree } from '@cluster/ipfs-connector/testing'
import { eventually, Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { dnsAnswer, newName, serve } from './name-servers.ts'

it('sees each new record that another Kubo publishes, behind a DNSLink', skipFor(await kuboMissing()), async () => {
  const links = new Map<string, string>()
  const dns = await serve(async (request, response) => {
    response.setHeader('content-type', 'application/dns-message').end(dnsAnswer(await buffer(request), links))
  })
  const config = { Routing: { Type: 'dhtserver', LoopbackAddressesOnLanDHT: true }, DNS: { Resolvers: { '.': dns } } }
  await using publisher = await Kubo.start({ config })
  await using daemon = await Kubo.start({ config })
  await daemon.ipfs('swarm', 'connect', ...(await publisher.swarmAddresses()))
  await eventually(async () => expect(await publisher.ipfs('stats', 'dht', 'lan')).toContain('12D3'))
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: daemon.api }) })
  onTestFinished(() => kubo.stop())
  const key = await publisher.ipfs('key', 'gen', '--type=rsa', 'site')
  links.set('site.test', `/ipns/${key}/leaf-00001`)

  for (const sequence of [0n, 1n, 2n ** 53n + 1n]) {
    const { root, blocks, leaves } = tree(`version ${sequence}`)
    await kubo.blockPut(stream(blocks))
    const jump = sequence > 1n ? [`--sequence=${sequence}`] : []
    await publisher.ipfs('name', 'publish', '--key=site', '--resolve=false', '--ttl=1h', ...jump, root)
    expect(await kubo.resolveName('/ipns/site.test')).toEqual({ cid: leaves[1]?.cid, records: [{ key, sequence }] })
  }
  for (const name of ['absent.test', (await newName()).key])
    await expect(kubo.resolveName(`/ipns/${name}`)).rejects.toMatchObject({ code: 'IPFS_FAILED' })
})
