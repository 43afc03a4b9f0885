import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { createAuthentication } from '../src/http/authentication.ts'
import { LoginGuard } from '../src/http/login-guard.ts'

/**
 * Creates a login guard and a `login` helper. The helper returns 200, 401, or `wait N` if the client must wait N
 * seconds.
 */
function guarded() {
  const clock = new VirtualClock()
  const logger = new MemoryLogger()
  const authentication = createAuthentication(() => ({ ada: 'right', bob: 'too' }), clock)
  const guard = new LoginGuard(clock, logger)
  const login = (text: string | undefined, remoteAddress = '192.0.2.7') => {
    const authorization = text && `Basic ${Buffer.from(text).toString('base64')}`
    const request = { method: 'GET', headers: { ...(authorization && { authorization }) }, socket: { remoteAddress } }
    // The casts are safe: the guard only reads the fields that this fake request has.
    const identity = guard.check(request as never, () => authentication.identify(request as never))
    if (identity.ok) return 200
    return identity.retryAfter === undefined ? 401 : `wait ${identity.retryAfter}`
  }
  const fail = (times: number, from?: string) => Array.from({ length: times }, (_, i) => login(`ada:${i}`, from))
  return { clock, logger, login, fail }
}

describe('the login rate limit', () => {
  it('applies after ten failures, and does not reveal the right password', () => {
    const { clock, logger, login, fail } = guarded()
    expect(new Set(fail(11))).toEqual(new Set([401]))
    expect(login('ada:wrong')).toBe('wait 5')
    expect(login('ada:right')).toBe('wait 5')
    expect(logger.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
    clock.advance(5_000)
    expect(login('ada:wrong')).toBe(401)
    expect(login('ada:right')).toBe('wait 5')
    clock.advance(5_000)
    expect(login('ada:right')).toBe(200)
  })

  it('does not lock out known credentials or other addresses', () => {
    const { login, fail } = guarded()
    expect(login('bob:too')).toBe(200)
    fail(50)
    expect(login('bob:too')).toBe(200)
    expect(login('ada:right', '192.0.2.8')).toBe(200)
  })

  it('treats an IPv6 /64 as one address', () => {
    const { login, fail } = guarded()
    fail(11, '2001:db8:1:2:3::4')
    expect(login('ada:right', '2001:db8:1:2:99::1')).toBe('wait 5')
    expect(login('ada:right', '2001:db8:1:3:3::4')).toBe(200)
  })

  it('does not count requests without credentials', () => {
    const { login } = guarded()
    for (let i = 0; i < 30; i++) expect(login(undefined)).toBe(401)
    expect(login('ada:right')).toBe(200)
  })
})
