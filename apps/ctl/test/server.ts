import { createRestServer, restApiConfig } from '@cluster/rest-api'
import { FakeClusterApi, fakePeer, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { onTestFinished } from 'vitest'

export const OTHER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'

/** Starts a fake two-peer cluster behind a real REST server, for the duration of one test. */
export async function startCluster(section: Record<string, unknown> = {}) {
  const clock = new VirtualClock()
  const api = new FakeClusterApi({ clock, others: [fakePeer(OTHER, 'two')] })
  const config = restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', ...section })
  const server = createRestServer({ api, clock, logger: new MemoryLogger() }, config)
  await server.start()
  onTestFinished(() => server.stop())
  return { api, clock, stop: () => server.stop(), host: server.addresses[0] ?? '' }
}
