import { FakeClusterApi, freePort, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { Apis } from '../src/peer/apis.ts'
import { changed, read } from './config/golden-file.ts'

test.each([
  [{}, '*'],
  [{ serve: 'published' }, null],
])('with the gateway settings %j, both APIs show the pins to the origins %s', async (gateway, allowed) => {
  const ports = [await freePort(), await freePort()]
  const config = read(
    changed({
      'api.restapi.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${ports[0]}`,
      'api.restapi.dashboard': false,
      'api.pinsvcapi.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${ports[1]}`,
      'api.ipfsproxy': undefined,
      'api.gateway': { ...gateway, http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' },
    }),
  )
  const clock = new VirtualClock()
  const logger = new MemoryLogger()
  const apis = new Apis({ config, configFolder: '.', clock, logger, metrics: undefined, tracing: undefined })
  onTestFinished(() => apis.stop())
  await apis.start(new FakeClusterApi({ clock }), [])
  for (const port of ports) {
    const response = await fetch(`http://127.0.0.1:${port}/pins`, { headers: { origin: 'https://app.example' } })
    await response.bytes()
    expect([response.ok, response.headers.get('access-control-allow-origin')]).toEqual([true, allowed])
  }
})
