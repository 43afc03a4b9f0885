import type { ClusterApi } from '@cluster/interface'
import { FakeClusterApi, type FakeClusterOptions, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { onTestFinished } from 'vitest'
import type * as z from 'zod'
import { createRestServer, type RestServer, restApiConfig } from '../src/index.ts'

type Section = z.input<typeof restApiConfig>

/** Starts a server on a free loopback port for the duration of one test. */
export const startServer = async (
  api: Partial<ClusterApi>,
  section: Section = {},
  clock = new VirtualClock(),
  options: Parameters<typeof createRestServer>[2] = {},
): Promise<{ server: RestServer; port: number; url: string; clock: VirtualClock; logger: MemoryLogger }> => {
  const logger = new MemoryLogger()
  const config = restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', ...section })
  const server = createRestServer({ api, clock, logger }, config, options)
  await server.start()
  onTestFinished(() => server.stop())
  const port = portOf(server.addresses[0] ?? '')
  return { server, port, url: `http${section.ssl_cert_file ? 's' : ''}://127.0.0.1:${port}`, clock, logger }
}

export const portOf = (address: string): number => Number(/\/tcp\/(\d+)/.exec(address)?.[1])

export const fakeApi = (options: Partial<FakeClusterOptions> = {}): FakeClusterApi =>
  new FakeClusterApi({ clock: new VirtualClock(), ...options })
