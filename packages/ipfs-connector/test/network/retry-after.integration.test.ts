import { errorText } from '@cluster/interface'
import { VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { AddressGuard } from '../../src/embedded/network/address-guard.ts'
import { GuardedHttp } from '../../src/embedded/network/guarded-http.ts'
import { serve } from './servers.ts'

/** A server that answers its first request with this status, and has nothing afterwards. */
async function start(status: number, headers: Record<string, string> = { 'retry-after': '60' }) {
  const clock = new VirtualClock()
  const http = new GuardedHttp(new AddressGuard(true), clock)
  onTestFinished(() => http.stop())
  const paths: unknown[] = []
  const { url } = await serve((req, res) => res.writeHead(paths.push(req.url) === 1 ? status : 404, headers).end())
  const ask = (address: string, exempt?: string) =>
    http.get(address, '*/*', new AbortController().signal, exempt).then(() => 'answered', errorText)
  return { clock, paths, url, ask }
}

it.each([
  ['provider', 429],
  ['provider', 503],
  ['router', 429],
])('a %s that answers %i gets no request until its Retry-After has passed', async (kind, status) => {
  const { clock, paths, url, ask } = await start(status)
  const exempt = kind === 'router' ? url : undefined
  expect(await ask(`${url}/a`, exempt)).toBe(`HTTP status ${status}`)
  await clock.advance(59_000)
  expect(await ask(`${url}/b`, exempt)).toBe('it has sent Retry-After, and is not asked for another 1s')
  await clock.advance(1_000)
  expect(await ask(`${url}/c`, exempt)).toBe('answered')
  expect(paths).toEqual(['/a', '/c'])
})

it('the pause is that of the origin which has asked for it, also behind a redirect', async () => {
  const { paths, url, ask } = await start(429)
  const front = await serve((req, res) => res.writeHead(req.url === '/own' ? 404 : 302, { location: `${url}/a` }).end())
  await ask(`${front.url}/moved`)
  expect(await ask(`${front.url}/moved`)).toContain('Retry-After')
  expect(await ask(`${front.url}/own`)).toBe('answered')
  expect(paths).toEqual(['/a'])
})

it.each([
  [504, { 'retry-after': '60' }],
  [429, { 'retry-after': 'soon' }],
])('%i with %j pauses nothing', async (status, headers) => {
  const { url, ask } = await start(status, headers)
  expect([await ask(url), await ask(url)]).toEqual([`HTTP status ${status}`, 'answered'])
})
