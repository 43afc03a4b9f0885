import { createHmac } from 'node:crypto'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { createAuthentication } from '../src/http/authentication.ts'

const HOUR = 3_600_000

/** The authentication of a peer whose system clock can be set back, and whose access time is right. */
function setUp() {
  const real = new VirtualClock()
  const system = { behindMs: 0 }
  const clock = {
    now: () => real.now() - system.behindMs,
    monotonic: () => real.monotonic(),
    schedule: real.schedule.bind(real),
  }
  const users = () => ({ ada: 'right' })
  const authentication = createAuthentication({ users }, clock, undefined, () => real.now())
  // The casts are safe: only the headers of a request are read.
  const accepts = (headers: object) => authentication.identify({ headers } as never).ok
  const login = () =>
    authentication.login({ headers: { authorization: `Basic ${btoa('ada:right')}` } } as never, { isEncrypted: false })
  return { real, system, accepts, login }
}

it('a JSON Web Token stays expired when the system clock is set back', async () => {
  const { real, system, accepts } = setUp()
  const parts = [{ alg: 'HS256' }, { iss: 'ada', exp: (real.now() + HOUR) / 1000 }]
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  const authorization = `Bearer ${signed}.${createHmac('sha256', 'right').update(signed).digest('base64url')}`
  expect(accepts({ authorization })).toBe(true)
  await real.advance(HOUR)
  system.behindMs = 2 * HOUR
  expect(accepts({ authorization })).toBe(false)
})

it('a session ends after twelve hours, although the system clock was set back', async () => {
  const { real, system, accepts, login } = setUp()
  const [cookie] = login().split(';')
  system.behindMs = 48 * HOUR
  await real.advance(11 * HOUR)
  expect(accepts({ cookie })).toBe(true)
  await real.advance(HOUR)
  expect(accepts({ cookie })).toBe(false)
})
