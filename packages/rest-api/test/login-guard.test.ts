import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { createAuthentication } from '../src/http/authentication.ts'
import { issueToken } from '../src/http/json-web-token.ts'
import { LoginGuard } from '../src/http/login-guard.ts'

/**
 * Creates a login guard and a `login` helper. The helper returns 200, 401, or `wait N` if the client must wait N
 * seconds. It takes `user:password` or a JWT.
 */
function guarded() {
  const clock = new VirtualClock()
  const logger = new MemoryLogger()
  const users: Record<string, string> = { ada: 'right', bob: 'too' }
  const authentication = createAuthentication({ users: () => users }, clock)
  const guard = new LoginGuard(clock, logger)
  const login = (text: string | undefined, remoteAddress = '192.0.2.7') => {
    const authorization = text?.includes(':') ? `Basic ${btoa(text)}` : text && `Bearer ${text}`
    const request = { method: 'GET', headers: { ...(authorization && { authorization }) }, socket: { remoteAddress } }
    // The casts are safe: the guard only reads the fields that this fake request has.
    const identity = guard.check(request as never, () => authentication.identify(request as never))
    if (identity.ok) return 200
    return identity.retryAfter === undefined ? 401 : `wait ${identity.retryAfter}`
  }
  const fail = (times: number, from?: string) => Array.from({ length: times }, (_, i) => login(`ada:${i}`, from))
  return { clock, logger, users, login, fail }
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

  it('does not let a limited address find a password that is in use elsewhere', () => {
    const { login, fail } = guarded()
    expect(login('ada:right', '192.0.2.8')).toBe(200)
    fail(11)
    expect(login('ada:right')).toBe('wait 5')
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

describe('a repeated wrong password', () => {
  it('counts once, also from several clients that poll for days with passwords and tokens', () => {
    const { clock, logger, users, login } = guarded()
    const stale = ['ada:old', 'bob:old', 'gone:old', issueToken('ada', 'old')]
    for (let hour = 0; hour < 72; hour++) {
      for (let n = 0; n < 5; n++) expect(stale.map((each) => login(each))).toEqual([401, 401, 401, 401])
      users.ada = `new ${hour}`
      expect(login(`ada:${users.ada}`)).toBe(200)
      clock.advance(3_600_000)
    }
    expect(logger.lines).toEqual([])
  })

  it('does not count at all if it was right before, however many passwords change at once', () => {
    const { users, login } = guarded()
    const names = Array.from({ length: 30 }, (_, n) => `user${n}`)
    const statuses = (password: string) => new Set(names.map((name) => login(`${name}:${password}`)))
    for (const name of names) users[name] = 'old'
    expect(statuses('old')).toEqual(new Set([200]))
    for (const name of names) users[name] = 'new'
    expect([statuses('old'), statuses('new')]).toEqual([new Set([401]), new Set([200])])
  })

  it('works as soon as it becomes the right one', () => {
    const { users, login } = guarded()
    for (let n = 0; n < 30; n++) expect(login('ada:next')).toBe(401)
    users.ada = 'next'
    expect(login('ada:next')).toBe(200)
  })

  it('tells a limited address nothing, and a guess that was not answered counts later', () => {
    const { clock, login, fail } = guarded()
    fail(11)
    for (const text of ['ada:0', 'ada:guess', 'ada:right'])
      expect([login(text), login(text)]).toEqual(['wait 5', 'wait 5'])
    clock.advance(5_000)
    expect([login('ada:0'), login('ada:guess'), login('ada:right')]).toEqual([401, 401, 'wait 5'])
  })

  it('is forgotten after a thousand others, unless its client keeps sending it', () => {
    const { clock, login, fail } = guarded()
    login('ada:forgotten')
    for (let n = 0; n < 1_000; n++) {
      login('ada:polled')
      login('ada:guess', `10.0.${n >> 8}.${n & 255}`)
    }
    clock.advance(60_000)
    fail(10)
    expect([login('ada:polled'), login('ada:forgotten'), login('ada:right')]).toEqual([401, 401, 'wait 5'])
  })
})
