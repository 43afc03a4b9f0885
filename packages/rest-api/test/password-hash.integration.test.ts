import { TOKEN_PREFIX } from '@cluster/interface'
import { FakeClusterApi, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { issueToken } from '../src/http/json-web-token.ts'
import { HashVerifier, hashPassword } from '../src/http/password-hash.ts'
import { createRestServer, restApiConfig } from '../src/index.ts'

const basic = (password: string) => `Basic ${btoa(`ada:${password}`)}`

async function serverWithHashOf(password: string) {
  const hash = await hashPassword('ada', password)
  const deps = { clock: new VirtualClock(), logger: new MemoryLogger() }
  const settings = { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', basic_auth_credentials: { ada: hash } }
  const server = createRestServer({ api: new FakeClusterApi(deps), ...deps }, restApiConfig.parse(settings))
  await server.start()
  onTestFinished(() => server.stop())
  const url = `http://127.0.0.1:${server.addresses[0]?.split('/').at(-1)}`
  return {
    hash,
    post: (path: string, authorization: string) => fetch(url + path, { method: 'POST', headers: { authorization } }),
    status: async (value: string, header = 'authorization') =>
      (await fetch(`${url}/version`, { headers: { [header]: value } })).status,
  }
}

it.each(['right', `${TOKEN_PREFIX}right`])('the hash of %s admits that password, and not itself', async (password) => {
  const { hash, status } = await serverWithHashOf(password)
  const wrong = () => [basic('wrong'), basic(hash), `Bearer ${issueToken('ada', hash)}`].map((each) => status(each))
  expect(await Promise.all(wrong())).toEqual([401, 401, 401])
  const burst = await Promise.all(Array.from({ length: 30 }, () => status(basic(password))))
  expect(new Set(burst)).toEqual(new Set([200]))
  expect(await Promise.all(wrong())).toEqual([401, 401, 401])
})

it('a peer with the hash accepts and issues the same JWT as a peer with the password, and starts sessions', async () => {
  const { post, status } = await serverWithHashOf('right')
  const token = issueToken('ada', 'right')
  expect(await status(`Bearer ${token}`)).toBe(200)
  expect(await (await post('/token', basic('right'))).json()).toEqual({ token })
  const [cookie = ''] = (await post('/login', basic('right'))).headers.get('set-cookie')?.split(';') ?? []
  expect(await status(cookie, 'cookie')).toBe(200)
})

it('the logins of a rate-limited address are not hashed', async () => {
  const { status } = await serverWithHashOf('right')
  const learn = vi.spyOn(HashVerifier.prototype, 'learn').mockResolvedValue()
  onTestFinished(() => learn.mockRestore())
  for (let n = 0; n < 11; n++) expect(await status(basic(`${n}`))).toBe(401)
  expect(await status(basic('right'))).toBe(429)
  expect(learn).toHaveBeenCalledTimes(11)
})

it('concurrent requests with an old password do not keep the new one out', async () => {
  const { status } = await serverWithHashOf('right')
  for (let round = 0; round < 2; round++)
    expect(new Set(await Promise.all(Array.from({ length: 30 }, () => status(basic('old')))))).toEqual(new Set([401]))
  expect(await status(basic('right'))).toBe(200)
})

it('a wrong login is not hashed again, until the hash changes', async () => {
  const hashes = new HashVerifier()
  const login = { user: 'ada', hash: await hashPassword('ada', 'right'), token: issueToken('ada', 'next') }
  await hashes.learn(login)
  const changed = { ...login, hash: await hashPassword('ada', 'next') }
  const learning = hashes.learn(changed)
  // Logins are hashed in turn, so this one would end after the other.
  await hashes.learn(login)
  expect(hashes.tokenOf(changed.hash)).toBeUndefined()
  await learning
  expect(hashes.tokenOf(changed.hash)).toBe(login.token)
})

it('at most 16 logins wait to be hashed', async () => {
  const hashes = new HashVerifier()
  const waiting = Array.from({ length: 17 }, (_, n) => hashes.learn({ user: 'ada', hash: '', token: `${n}` }))
  expect(waiting.indexOf(undefined)).toBe(16)
  await Promise.all(waiting)
})
