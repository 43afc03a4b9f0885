import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ReplayServer } from './replay.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

/** Two clusters with the contexts `one` and `two`, of which `one` is current. */
async function twoContexts() {
  const folder = mkdtempSync(join(tmpdir(), 'contexts-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const ctl = (line: string, env = {}) => runProgram(line.split(' '), { XDG_CONFIG_HOME: folder, ...env })
  const [one, two] = [await startCluster(), await startCluster()]
  for (const line of [`set one --host ${one.host}`, `set two -l ${two.host}`, 'use one'])
    expect(await ctl(`context ${line}`)).toEqual({ code: 0, stdout: '', stderr: '' })
  const fileOf = (name: string) => join(folder, 'ipfs-cluster-ctl/contexts', `${name}.json`)
  return { ctl, one, two, fileOf, sizes: () => [one.api.pinset.size, two.api.pinset.size] }
}

it.each<[string, string, Record<string, string>, number[]]>([
  ['the current context', '', {}, [1, 0]],
  ['IPFS_CLUSTER_CONTEXT', '', { IPFS_CLUSTER_CONTEXT: 'two' }, [0, 1]],
  ['IPFS_CLUSTER_HOST', '', { IPFS_CLUSTER_HOST: 'TWO' }, [0, 1]],
  ['--context', '--context one ', { IPFS_CLUSTER_HOST: 'TWO' }, [1, 0]],
  ['--host', '--host TWO ', { IPFS_CLUSTER_CONTEXT: 'one' }, [0, 1]],
])('%s selects the cluster', async (_, flags, env, expected) => {
  const { ctl, two, sizes } = await twoContexts()
  const variables = Object.entries(env).map(([name, value]) => [name, value.replace('TWO', two.host)])
  await ctl(`${flags.replace('TWO', two.host)}pin add ${CID}`, Object.fromEntries(variables))
  expect(sizes()).toEqual(expected)
})

it.each([
  [`--context tow pin add ${CID}`, 'there is no context "tow". Fix: use one of default, one, two'],
  [`--context= pin add ${CID}`, 'invalid context name'],
  [`--context one --host /ip4/127.0.0.1/tcp/1 pin add ${CID}`, 'cannot be combined'],
  ['context use three', 'there is no context'],
  ['context set ../escape --host /ip4/127.0.0.1/tcp/1', 'invalid context name'],
  ['context set three', 'needs --host'],
  ['context set three --host=', 'needs --host'],
  ['context rm one', 'is the current context'],
])('%s is refused', async (line, message) => {
  const { ctl, sizes } = await twoContexts()
  expect(await ctl(line)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) })
  expect(sizes()).toEqual([0, 0])
})

it('credentials are stored privately, never listed, and not used for another host', async () => {
  const { ctl, one, two, fileOf } = await twoContexts()
  await ctl(`context set one --host ${one.host} --basic-auth ada:hunter2`)
  expect(statSync(fileOf('one')).mode & 0o777).toBe(0o600)
  await ctl('context rm two')
  expect((await ctl('context ls')).stdout).toBe(`  default | /ip4/127.0.0.1/tcp/9094\n* one | ${one.host}\n`)
  // Credentials imply https, which these servers do not speak.
  expect((await ctl('id')).stdout).toContain('add --force-http')
  expect((await ctl('--force-http id')).code).toBe(0)
  expect((await ctl(`--host ${two.host} id`)).code).toBe(0)
})

it('a context variable is not silently overridden by a host variable', async () => {
  const { ctl, two, sizes } = await twoContexts()
  const { code, stderr } = await ctl(`pin add ${CID}`, { IPFS_CLUSTER_HOST: two.host, IPFS_CLUSTER_CONTEXT: 'one' })
  expect([code, stderr, sizes()]).toEqual([1, expect.stringContaining('both IPFS_CLUSTER_HOST and'), [0, 0]])
})

it('CLUSTER_CREDENTIALS reaches a context only through `context set`, which says so', async () => {
  const { ctl, two } = await twoContexts()
  const env = { CLUSTER_CREDENTIALS: 'ada:hunter2' }
  // Credentials would imply https, which these servers do not speak.
  expect((await ctl('--context two id', env)).code).toBe(0)
  expect((await ctl(`context set two --host ${two.host}`, env)).stderr).toContain('stored CLUSTER_CREDENTIALS')
  expect((await ctl('--context two id')).stdout).toContain('add --force-http')
})

it.each(['{"host": hunter2', '{}', '{"host":1}', '{"host":""}', '{"host":"x","hots":"y"}', 'null'])(
  'the damaged context %s is reported without its content',
  async (text) => {
    const { ctl, fileOf } = await twoContexts()
    writeFileSync(fileOf('one'), text)
    const { code, stderr } = await ctl('id')
    expect([code, stderr.includes('context set one'), stderr.includes('hunter2')]).toEqual([1, true, false])
  },
)

it('the password in a URL is not listed', async () => {
  const { ctl } = await twoContexts()
  await ctl('context set two --host https://ada:hunter2@cluster.example')
  expect((await ctl('context ls')).stdout).toContain('two | https://cluster.example\n')
})

it('files that PowerShell has saved are read, and an empty selection is named', async () => {
  const { ctl, two, fileOf, sizes } = await twoContexts()
  const current = join(fileOf('one'), '../../current-context')
  writeFileSync(fileOf('two'), `\ufeff${JSON.stringify({ host: two.host })}\r\n`, 'utf16le')
  writeFileSync(current, '\ufefftwo\r\n', 'utf16le')
  await ctl(`pin add ${CID}`)
  expect(sizes()).toEqual([0, 1])
  writeFileSync(current, '')
  expect((await ctl('id')).stderr).toContain(`${current}: not the name of a context`)
})

it('a refused connection gets a hint on stderr', async () => {
  const { code, stderr } = await runProgram(['--host', '/ip4/127.0.0.1/tcp/1', 'id'])
  expect([code, stderr]).toEqual([1, expect.stringContaining('No peer is listening at /ip4/127.0.0.1/tcp/1.')])
})

it('plain HTTP to an HTTPS server gets a hint on stderr', async () => {
  const server = new ReplayServer()
  server.script = new Map([['GET /id', { status: 400, body: 'Client sent an HTTP request to an HTTPS server.\n' }]])
  const host = `127.0.0.1:${await server.start()}`
  onTestFinished(() => server.stop())
  const { code, stderr } = await runProgram(['--host', host, 'id'])
  expect([code, stderr]).toEqual([2, expect.stringContaining(`The peer at ${host} uses TLS. Add --https`)])
})

it('an untrusted certificate gets a hint about the CA, and none to send the password in the clear', async () => {
  const server = new ReplayServer({ tls: true })
  const host = `127.0.0.1:${await server.start()}`
  onTestFinished(() => server.stop())
  const { stdout, stderr } = await runProgram(['--host', host, '--basic-auth', 'a:b', 'id'])
  expect([stdout.includes('--force-http'), stderr]).toEqual([false, expect.stringContaining('NODE_EXTRA_CA_CERTS')])
})

it.each(['context ls', '--host URL:x id', 'pin import --from cluster URL/none', 'add URL/file?token=hunter2'])(
  '%s does not print the secrets in a URL',
  async (line) => {
    const { ctl, two } = await twoContexts()
    const address = `127.0.0.1:${two.host.split('/').at(-1)}`
    const url = `http://alice:hunter2@${address}`
    await ctl(`context set three --host ${url}`)
    const { stdout, stderr } = await ctl(line.replace('URL', url))
    expect(stdout + stderr).toContain(`http://${address}`)
    expect(stdout + stderr).not.toContain('hunter2')
  },
)
