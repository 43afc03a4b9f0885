import { randomBytes } from 'node:crypto'
import { createClient } from '@cluster/rest-api/client'
import { expect, it } from 'vitest'
import { NEEDS_CADDY, startCaddy } from '../src/caddy.ts'
import { TestCluster } from '../src/cluster.ts'
import { freePorts } from '../src/ports.ts'

it("an upload that exceeds one of Caddy's limits fails, and names that limit", NEEDS_CADDY, async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  await peer.configure({ 'cluster.allow_anonymous': true })
  await cluster.startFixed()
  const [small = 0, impatient = 0, unlimited = 0] = await freePorts(3)
  const site = (port: number, more = '') => `http://127.0.0.1:${port} {\n${more}reverse_proxy ${peer.restUrl}\n}\n`
  await using _ = await startCaddy(
    cluster.folder,
    `{\nservers 127.0.0.1:${impatient} {\ntimeouts {\nread_body 500ms\n}\n}\n}\n` +
      site(small, 'request_body {\nmax_size 1MB\n}\n') +
      site(impatient) +
      site(unlimited),
  )
  const add = (port: number, content: Uint8Array | AsyncIterable<Uint8Array>) =>
    Array.fromAsync(createClient({ host: `http://127.0.0.1:${port}` }).add({ content }, {}, { isIncremental: false }))
  const ended = Promise.withResolvers<void>()
  async function* stalling() {
    yield randomBytes(1000)
    await ended.promise
  }

  const large = randomBytes(3_000_000)
  await expect(add(small, large)).rejects.toThrow('Caddy: max_size')
  await expect(add(impatient, stalling()).finally(ended.resolve)).rejects.toThrow('Caddy: read_body')
  expect(await add(unlimited, large)).toHaveLength(1)
})
