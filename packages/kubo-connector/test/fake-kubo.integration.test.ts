import { connectorSuite } from '@cluster/connector-kit/testing'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { systemClock } from '@cluster/runtime'
import { FakeKubo, MemoryLogger } from '@cluster/testkit'
import { describe } from 'vitest'

describe('Kubo connector with a fake Kubo', () => {
  connectorSuite(async ({ pinTimeoutMs }) => {
    const fakes = await Promise.all([FakeKubo.start(), FakeKubo.start()])
    const connect = (fake: FakeKubo) => {
      const config = { ...ipfsHttpConfig.parse({ node_multiaddress: fake.api }), pin_timeout: pinTimeoutMs }
      return new KuboConnector({ config, clock: systemClock, log: new MemoryLogger() })
    }
    const [a, b] = [connect(fakes[0]), connect(fakes[1])]
    const dispose = async () => {
      await Promise.all([a.stop(), b.stop()])
      for (const fake of fakes) await fake[Symbol.asyncDispose]()
    }
    return { a, b, damage: async (cid: string) => fakes[0].repo.damage(cid), [Symbol.asyncDispose]: dispose }
  })
})
