import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { createClient } from '@cluster/rest-api/client'
import { Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { enableGateway, openLink } from '../src/gateway.ts'
import { freePorts } from '../src/ports.ts'

describe('the gateway and real Kubo', skipFor(await kuboMissing()), () => {
  it('Kubo retrieves and verifies a folder over HTTP from an embedded peer', async () => {
    await using cluster = await TestCluster.create()
    const at = (name: string) => join(cluster.folder, name)
    const peer = await cluster.addPeer()
    const port = await enableGateway(peer)
    await cluster.startFixed()
    mkdirSync(at('in/below'), { recursive: true })
    writeFileSync(at('in/below/large'), randomBytes(3_000_000))
    writeFileSync(at('in/small'), 'small')
    const cid = (await peer.ctlOk('add', '-r', '-Q', '--wait', at('in'))).trim()

    // Kubo learns of HTTP providers only from a router.
    const provider = { Schema: 'peer', ID: peer.id, Addrs: [`/ip4/127.0.0.1/tcp/${port}/http`] }
    await using router = createServer((_, res) => {
      res.setHeader('Content-Type', 'application/json').end(JSON.stringify({ Providers: [provider] }))
    })
    const [routerPort] = await freePorts(1)
    await once(router.listen(routerPort, '127.0.0.1'), 'listening')
    const Routing = { Type: 'delegated', DelegatedRouters: [`http://127.0.0.1:${routerPort}`] }
    await using kubo = await Kubo.start({ config: { Routing, Provide: { Enabled: false } } })
    await kubo.ipfs('get', '--timeout=60s', '-o', at('out'), cid)
    execFileSync('diff', ['-r', at('in'), at('out')])
  })

  it('a crdt peer serves a pin from the Kubo of another peer, keeps none of it, and serves nothing else; an upload gets a link', async () => {
    await using cluster = await TestCluster.create()
    await using own = await Kubo.start()
    await using other = await Kubo.start()
    const front = await cluster.addPeer({ consensus: 'crdt', ipfs: { kubo: own.api } })
    const holder = await cluster.addPeer({ consensus: 'crdt', ipfs: { kubo: other.api } })
    const port = await enableGateway(front)
    const linkPort = await enableGateway(holder, { serve: 'published' })
    await front.writePeerstore([holder])
    for (const peer of cluster.peers) peer.start()
    await Promise.all(cluster.peers.map((peer) => peer.ready()))
    const at = (name: string) => join(cluster.folder, name)
    const get = (path: string) => fetch(`http://127.0.0.1:${port}/ipfs/${path}`)
    const status = async (path: string) => {
      const response = await get(path)
      await response.arrayBuffer()
      return response.status
    }
    const large = randomBytes(2_000_000)
    mkdirSync(at('in'))
    writeFileSync(at('in/large'), large)
    writeFileSync(at('private'), 'not for the cluster')
    const stored = await own.ipfs('refs', 'local')
    const flags = ['--wait', '--rmin', '1', '--rmax', '1', '--allocations', holder.id]
    const [file = '', root = ''] = (await holder.ctlOk('add', '-r', '-q', ...flags, at('in'))).trim().split('\n')

    await expect.poll(() => status(file), { timeout: 30_000 }).toBe(200)
    expect(Buffer.from(await (await get(`${root}/large`)).arrayBuffer()).equals(large)).toBe(true)
    await front.ctlOk('get', '-o', at('out'), root)
    expect(await own.ipfs('refs', 'local')).toBe(stored)
    expect(await status(await own.ipfs('add', '-Q', at('private')))).toBe(404)

    await front.ctlOk('denylist', 'add', `${root}/large`)
    expect([await status(`${root}/large`), await status(`${root}/`)]).toEqual([410, 200])
    await front.ctlOk('pin', 'rm', root)
    expect([await status(`${root}/`), await status(file)]).toEqual([404, 404])

    const client = createClient({ host: holder.restUrl })
    // The client sends a file of this size incrementally.
    for (const data of [Buffer.from('small'), randomBytes(1_500_000)]) {
      const { url } = await client.upload(new File([data], 'data.bin'), { publish: true })
      const link = await openLink(url)
      expect([link.status, link.body.equals(data)]).toEqual([200, true])
      const unpublished = await client.upload(Buffer.concat([data, data]))
      expect((await openLink(`http://127.0.0.1:${linkPort}/ipfs/${unpublished.cid}`)).status).toBe(404)
    }
    writeFileSync(at('in/_redirects'), '/large /404.html 404!')
    await expect(client.upload(at('in'), { publish: true })).rejects.toThrow('is meant to hide "large"')
  })
})
