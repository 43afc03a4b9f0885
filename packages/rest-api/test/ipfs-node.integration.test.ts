import { json } from 'node:stream/consumers'
import { FakeKubo, TestProxy } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createIpfsNode } from '../src/proxy/ipfs-node.ts'

async function passThrough(credentials: string): Promise<unknown> {
  using proxy = await TestProxy.start({ credentials: 'a:b' })
  await using fake = await FakeKubo.start()
  vi.stubEnv('HTTP_PROXY', `${credentials}@${proxy.address}`)
  onTestFinished(() => void vi.unstubAllEnvs())
  const node = createIpfsNode({
    protocol: 'http:',
    hostname: 'kubo.test',
    port: Number(fake.api.split('/')[4]),
    base: '',
  })
  const signal = new AbortController().signal
  return await json(await node.request({ method: 'POST', path: '/api/v0/id', headers: ['Host', 'localhost'], signal }))
}

it('the IPFS proxy reaches the daemon through HTTP_PROXY', async () => {
  expect(await passThrough('a:b')).toHaveProperty('ID')
})

it('the IPFS proxy does not pass on the challenge of HTTP_PROXY', async () => {
  await expect(passThrough('a:wrong')).rejects.toThrow(/407 .* in HTTP_PROXY/)
})
