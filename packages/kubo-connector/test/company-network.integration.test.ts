import { rawBlock, stream } from '@cluster/connector-kit/testing'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { systemClock } from '@cluster/runtime'
import { FakeKubo, MemoryLogger, TestProxy } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'

function connect(address: string, proxy: TestProxy): KuboConnector {
  vi.stubEnv('HTTP_PROXY', proxy.address)
  const config = ipfsHttpConfig.parse({ node_multiaddress: address })
  const kubo = new KuboConnector({ config, clock: systemClock, log: new MemoryLogger() })
  onTestFinished(() => kubo.stop().finally(vi.unstubAllEnvs))
  return kubo
}

it.each([
  ['/dns4/kubo.test', true],
  ['/ip4/127.0.0.1', false],
])('Kubo at %s is reached through the proxy: %s', async (host, isProxied) => {
  using proxy = await TestProxy.start()
  await using fake = await FakeKubo.start()
  await connect(fake.api.replace('/ip4/127.0.0.1', host), proxy).blockPut(stream([rawBlock('a')]))
  expect([fake.repo.blockCount, proxy.requests.length > 0]).toEqual([1, isProxied])
})

it('Kubo counts as unreachable while the proxy wants a password, so that pins wait', async () => {
  using proxy = await TestProxy.start({ credentials: 'a:b' })
  await expect(connect('/dns4/kubo.test/tcp/1', proxy).id()).rejects.toMatchObject({
    code: 'IPFS_UNREACHABLE',
    message: expect.stringContaining(`407 (through the proxy http://${proxy.address} in HTTP_PROXY)`),
  })
})
