import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Environment, proxyFor, secretUrlOf } from '../src/http/proxy-variables.ts'

const proxyOf = (url: string, env: Environment) => proxyFor(new URL(url), env)
const isDirect = (host: string, NO_PROXY = '') =>
  proxyOf(`http://${host}`, { HTTP_PROXY: 'p:1', NO_PROXY }) === undefined

describe('the proxy of a URL', () => {
  it.each<[Environment, string, string | undefined]>([
    [{ HTTP_PROXY: 'http://p:3128/' }, 'http', 'http://p:3128 in HTTP_PROXY'],
    [{ HTTP_PROXY: 'p:3128' }, 'https', undefined],
    [{ HTTPS_PROXY: 'p:3128', ALL_PROXY: 'q' }, 'http', undefined],
    [{ https_proxy: 'u:secret@p:3128' }, 'https', 'http://p:3128 in https_proxy'],
    [{ HTTP_PROXY: 'upper', http_proxy: 'lower' }, 'http', 'http://upper in HTTP_PROXY'],
    [{ HTTP_PROXY: '', http_proxy: 'lower' }, 'http', 'http://lower in http_proxy'],
    [{ HTTPS_PROXY: 'socks5h://[::1]:9050' }, 'https', 'socks5h://[::1]:9050 in HTTPS_PROXY'],
    [{ HTTP_PROXY: 'p', no_proxy: 'a.test' }, 'http', undefined],
    [{ HTTP_PROXY: 'ftp://invalid', NO_PROXY: 'a.test' }, 'http', undefined],
  ])('with %j and %s is %s', (env, scheme, name) => {
    expect(proxyOf(`${scheme}://a.test`, env)?.name).toBe(name && `the proxy ${name}`)
  })

  it.each(['localhost:1', '127.0.0.1', '127.8.9.1', '[::1]', '[::ffff:127.0.0.1]', '0.0.0.0'])(
    'is none for %s',
    (host) => {
      expect(isDirect(host)).toBe(true)
    },
  )

  it.each<[string, string[], string[]]>([
    ['a.test', ['a.test', 'b.a.test:8'], ['ba.test', 'test']],
    [' x , A.Test ,', ['a.test', 'x'], ['y']],
    ['.a.test', ['b.a.test'], ['a.test']],
    ['*.a.test', ['c.b.a.test'], ['a.test']],
    ['a.test:80', ['a.test', 'b.a.test'], ['a.test:81']],
    ['x,*', ['a.test', '10.0.0.1'], []],
    ['10.1.2.3/8', ['10.200.0.1:5'], ['11.0.0.1', 'a.test']],
    ['10.0.0.1,10.0.0.2:5', ['10.0.0.1:9', '10.0.0.2:5'], ['10.0.0.2', '110.0.0.1']],
    ['fd00::/8', ['[fd12::1]'], ['[fe00::1]']],
    ['::/0', ['[fd12::1]'], ['10.0.0.1']],
    ['fd00:0::1,[fd00::2]:5', ['[fd00::1]', '[fd00::2]:5'], ['[fd00::2]']],
    ['bücher.test', ['bücher.test', 'xn--bcher-kva.test'], []],
    ['.0.1,10.*,10.0.0.0/33,:80,.,http://a.test', [], ['10.0.0.1', 'a.test']],
  ])('with NO_PROXY=%s is none for %j, but not for %j', (value, direct, proxied) => {
    expect([...direct, ...proxied].filter((host) => isDirect(host, value))).toEqual(direct)
  })

  it('is found whatever NO_PROXY holds', async () => {
    const piece = fc.constantFrom(
      '10.0.0.1',
      '::',
      'fe80::1',
      '%',
      '/',
      '8',
      '200',
      '[',
      ']',
      ':',
      ',',
      '.',
      '*',
      'é',
      '\n',
    )
    const host = fc.constantFrom('10.0.0.1', '[fe80::1]', 'a.test')
    await fc.assert(fc.property(fc.string({ unit: piece }), host, (value, target) => void isDirect(target, value)))
  })

  it('keeps any percent-encoded password', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (password) => {
        const HTTP_PROXY = `http://u:${encodeURIComponent(password)}@p:1/`
        const proxy = proxyOf('http://a.test', { HTTP_PROXY })
        expect([proxy?.credentials?.password, proxy && secretUrlOf(proxy)]).toEqual([password, HTTP_PROXY])
      }),
    )
  })

  it.each(['u:4711#x@p:1', 'http://u:4711/x@p', 'u:a?4711@p', 'socks4://u:4711@p', 'http://'])(
    'cannot be %s, and the error names only the variable',
    (http_proxy) => {
      expect(() => proxyOf('http://a.test', { http_proxy })).toThrow(/^http_proxy is invalid(?!.*4711)/)
    },
  )

  it('is refused in a CGI program', () => {
    expect(() => proxyOf('http://a.test', { HTTP_PROXY: 'p', REQUEST_METHOD: 'GET' })).toThrow('CGI')
  })
})
