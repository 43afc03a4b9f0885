import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { connectorSuite } from '@cluster/ipfs-connector/testing'
import { MemoryLogger, systemClock } from '@cluster/testkit'
import { describe } from 'vitest'

describe('embedded IPFS', () => {
  connectorSuite(async ({ pinTimeoutMs }) => {
    const root = await mkdtemp(join(tmpdir(), 'embedded-'))
    const open = async (name: string) => {
      const config = embeddedConfig.parse({
        folder: join(root, name),
        listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'],
        pin_timeout: `${pinTimeoutMs}ms`,
      })
      const connector = new EmbeddedConnector({ config, clock: systemClock, log: new MemoryLogger() })
      await connector.start()
      return connector
    }
    const [a, b] = [await open('a'), await open('b')]
    const dispose = async () => {
      await Promise.all([a.stop(), b.stop()])
      await rm(root, { recursive: true })
    }
    return { a, b, [Symbol.asyncDispose]: dispose }
  })
})
