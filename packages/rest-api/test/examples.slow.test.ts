import { execFile, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const run = promisify(execFile)
const ROOT = join(import.meta.dirname, '../../..')
const FOLDER = join(ROOT, 'examples/rest-api')
const NODE_OPTIONS = ['--conditions=@cluster/source', '--disable-warning=ExperimentalWarning']

const toy = spawn(process.execPath, [...NODE_OPTIONS, join(FOLDER, 'embed.ts'), '/ip4/127.0.0.1/tcp/0'], {
  stdio: ['ignore', 'pipe', 'inherit'],
})
let url = ''

beforeAll(async () => {
  for await (const line of createInterface(toy.stdout)) {
    url = `http://127.0.0.1:${/tcp\/(\d+)$/.exec(line)?.[1]}`
    return
  }
  // Without a URL, the examples would use the default address, where a real peer may run.
  throw new Error('the toy server did not start')
})
afterAll(() => void toy.kill())

test('the typed client example prints the expected output', async () => {
  const { stdout } = await run(process.execPath, [...NODE_OPTIONS, join(FOLDER, 'client.ts'), url])
  expect(stdout.split('\n')).toEqual([
    'version 0.0.1-toy',
    'pinned bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy as example',
    'in the pinset: bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy example',
    'read at index 1, 0 ms old',
    'gone: pin is not part of the pinset (HTTP status 404)',
    '',
  ])
})

test('the curl example prints the expected output', async () => {
  const { stdout } = await run('sh', [join(FOLDER, 'curl.sh'), url])
  const [version, pinned, listed, selected, index, age, missing, status] = stdout.split(/\r?\n/)
  expect(version).toBe('{"version":"0.0.1-toy"}')
  expect(pinned).toContain('"metadata":{"made":"by curl"}')
  expect(listed).toContain('"name":"example"')
  expect(selected).toBe(listed)
  expect(index).toMatch(/^X-Cluster-Applied-Index: \d+$/)
  expect(age).toBe('X-Cluster-Age-Ms: 0')
  expect(missing).toBe('{"code":404,"message":"pin is not part of the pinset"}')
  expect(status).toBe('status 204')
})

test('the plugin example serves the REST API next to its own routes', async () => {
  const app = spawn(process.execPath, [...NODE_OPTIONS, join(FOLDER, 'plugin.ts'), '0'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  onTestFinished(() => void app.kill())
  const { value: line } = await createInterface(app.stdout)[Symbol.asyncIterator]().next()
  const url = String(line).replace('listening at ', '')
  expect(await (await fetch(url)).text()).toContain('not part of the cluster')
  expect(await (await fetch(`${url}/cluster/version`)).json()).toEqual({ version: '0.0.1-toy' })
})

test('the mirror example follows changes made by other clients', async () => {
  const mirror = spawn(process.execPath, [...NODE_OPTIONS, join(FOLDER, 'follow.ts'), url], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  onTestFinished(() => void mirror.kill())
  const lines = createInterface(mirror.stdout)[Symbol.asyncIterator]()
  const next = async () => (await lines.next()).value
  expect(await next()).toMatch(/^0 pins at index \d+$/)
  await run(process.execPath, [...NODE_OPTIONS, join(FOLDER, 'client.ts'), url])
  expect(await next()).toMatch(/^pin at index \d+: 1 pins$/)
  expect(await next()).toMatch(/^unpin at index \d+: 0 pins$/)
})

// The example of the client is a whole program, which tests/e2e/test/client-add.e2e.test.ts runs.
test('the README snippets of the server match the examples', () => {
  const readme = readFileSync(join(ROOT, 'packages/rest-api/README.md'), 'utf8')
  const shown = [...readme.slice(readme.indexOf('## The server')).matchAll(/```ts\n([\s\S]*?)```/g)].map(
    ([, code = '']) => code.trim().split('\n'),
  )
  const sources = ['embed.ts', 'plugin.ts'].map((file) => readFileSync(join(FOLDER, file), 'utf8')).join('\n')
  for (const line of shown.flat().filter((text) => !text.includes('…'))) expect(sources).toContain(line.trim())
})
