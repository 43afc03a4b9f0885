import { pinOf } from '@cluster/interface'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { fetching, gateway, maySearch, newId, routerOf, serve } from './servers.ts'

const block = rawBlock('wanted')

it('reports how each router has answered, and asks none to find out', async () => {
  const broken = await serve((_, res) => res.writeHead(503).end())
  const silent = await serve(() => {})
  const mayDeliver = Promise.withResolvers<void>()
  const provider = await gateway((_, res) => void mayDeliver.promise.then(() => res.end(block.data)))
  const streaming = await serve((_, res) =>
    res.setHeader('content-type', 'application/x-ndjson').write(`${JSON.stringify(provider)}\n`),
  )
  const routers = [broken.url, silent.url, streaming.url, `${await routerOf([])}/path`]
  const node = await fetching({ routers, allow_private_addresses: true })
  const states = () => node.routing().map(({ state }) => state)
  expect(node.routing()).toEqual(routers.map((name) => ({ kind: 'router', name, state: 'unasked' })))
  expect(broken.connections).toBe(0)

  const expected = ['failed', 'asked', 'answered', 'answered']
  const pinned = node.pin(pinOf(block.cid), { maySearch })
  await eventually(() => expect(states()).toEqual(expected))
  mayDeliver.resolve()
  await pinned
  await node.stop()
  expect(states(), 'a lookup that ends with its pin has not failed').toEqual(expected)
  expect(node.routing()[0]).toMatchObject({ error: 'HTTP status 503', atMs: expect.any(Number) })
})

it('takes a 404 for an answer only from a URL that has once responded as a router', async () => {
  const known = rawBlock('known')
  const { url } = await serve((req, res) =>
    req.url === `/routing/v1/providers/${known.cid}` ? res.end('{"Providers":[]}') : res.writeHead(404).end(),
  )
  const node = await fetching({ routers: [url, `${url}/wrong`] })
  const statesAfter = async (cid: string) => {
    const startedAt = await eventually(() => {
      const now = Date.now()
      expect(node.routing().every(({ atMs = 0 }) => atMs < now)).toBe(true)
      return now
    })
    const ended = new AbortController()
    const pinning = node.pin(pinOf(cid), { maySearch, signal: ended.signal }).catch(() => {})
    await eventually(() => node.routing().every(({ state, atMs = 0 }) => state !== 'asked' && atMs >= startedAt))
    ended.abort()
    await pinning
    return node.routing().map(({ state }) => state)
  }
  expect(await statesAfter(block.cid)).toEqual(['unconfirmed', 'unconfirmed'])
  expect(await statesAfter(known.cid)).toEqual(['answered', 'unconfirmed'])
  expect(await statesAfter(rawBlock('unknown').cid)).toEqual(['answered', 'unconfirmed'])
})

it('a configuration without `routers` has only the router that it always had', async () => {
  const node = await fetching({ routers: undefined })
  expect(node.routing().map(({ name }) => name)).toEqual(['https://delegated-ipfs.dev'])
})

it('reports nothing for a node that never searches', async () => {
  const node = await fetching({ network: 'private', bootstrap: [`/ip4/127.0.0.1/tcp/1/p2p/${await newId()}`] })
  expect(node.routing()).toEqual([])
})
