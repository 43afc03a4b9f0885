import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdir, readdir, readFile, realpath, rename, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { FakeKubo, freePort, hasCommit, Kubo, kuboMissing, LAST_RELEASE, needs, skipFor } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { librariesOf, manifestOf, PNPM } from './packages.ts'
import { type Example, readmeIn, readmesAt } from './readmes.ts'
import { LOOPBACK, ROOT, sandbox } from './sandbox.ts'

/* Tests the libraries as users install them: packed by `tools/vendor`, in projects outside the checkout. */

const VENDOR = join(ROOT, 'tools/vendor')
const PNPM_ADD = ['add', '--allow-build=classic-level']

const kubo = await FakeKubo.start()
afterAll(() => kubo[Symbol.asyncDispose]())
const { at, env, runIn } = await sandbox({ KUBO: kubo.api, FOLDER: 'data' })

const libraries = await librariesOf(ROOT)
const readmes = [...libraries].map(([name, folder]) => ({ name, ...readmeIn(folder) }))
const hasHistory = hasCommit(LAST_RELEASE)
const releasedReadmes = hasHistory ? readmesAt(LAST_RELEASE) : []
/** The examples of today, and those of the last release that have been changed or removed since. */
const examples = [...readmes, ...releasedReadmes]
  .flatMap((readme) => readme.examples)
  .filter((example, i, all) => all.findIndex(({ code }) => code === example.code) === i)
const withKubo = skipFor(await kuboMissing())

/** These snippets leave their context out, or need a cluster on the default port. So only their types are checked. */
const isFragment = ({ name, language }: Example) => /(rest-api|dashboard)-\d+$/.test(name) && language === 'ts'
const FRAGMENT_CONTEXT = `
  declare const client: import('@cluster/rest-api/client').RestClient
  declare const PinType: typeof import('@cluster/interface').PinType
  declare const app: import('fastify').FastifyInstance
  declare const address: string
  declare const cluster: never, api: never, clock: never, logger: never`
const needsKubo = ({ code }: Example) => code.includes('kuboAddress')

/** The requests to the registry of the `@cluster` scope, which has no packages. */
const requests: string[] = []
const registry = createServer(({ url = '' }, response) => {
  requests.push(decodeURIComponent(url))
  response.writeHead(404).end()
})
const port = await freePort()
await once(registry.listen(port, '127.0.0.1'), 'listening')
afterAll(() => registry[Symbol.asyncDispose]())

async function newProject(name: string): Promise<string> {
  await mkdir(at(name))
  await writeFile(at(name, '.npmrc'), `@cluster:registry=http://127.0.0.1:${port}/\n`)
  return at(name)
}

/** Runs a program, and returns the lines that it prints. Its temporary files go to its directory. */
async function runCode(folder: string, code: string, language = 'js'): Promise<string[]> {
  const file = `example.${language}`
  await writeFile(join(folder, file), code)
  return (await runIn(folder, 'env', `TMPDIR=${folder}`, process.execPath, file)).trimEnd().split('\n')
}

const promisedBy = (code: string) => [...code.matchAll(/console\.log\(.*\) \/\/ (.*)$/gm)].map(([, text]) => text)

/** Returns the line that calls the `main` or `run` function that an example exports, if any. */
function callOf(code: string): string {
  if (code.includes('export async function main(words')) return "console.log(await main(['greet', 'ada']))\n"
  const [signature = ''] = /^export const run = .*$/m.exec(code) ?? []
  const given = [...signature.matchAll(/[(,] ?(folder|print): /g)].map(([, name]) => name)
  const values = given.map((name) => (name === 'print' ? 'console.log' : "'data'"))
  return signature === '' ? '' : `await run(${values.join(', ')})\n`
}

/** Returns the transitive dependencies of a package that pnpm has installed in `modules`. */
async function neededBy(modules: string, name: string, found = new Set<string>()): Promise<string[]> {
  const folder = await realpath(join(modules, name))
  // The vendored manifests list their siblings as peers.
  const { dependencies = {} } = await manifestOf(libraries.get(name) ?? folder)
  for (const other of Object.keys(dependencies))
    if (!found.has(other)) await neededBy(folder.slice(0, -name.length), other, found.add(other))
  return [...found]
}

it.each(readmes)('the README of $name installs the packages of ours that it imports', ({ text, installs }) => {
  const imported = text.match(/(?<= from ')@cluster\/[\w-]+/g) ?? []
  expect(imported.filter((each) => !installs.includes(each))).toEqual([])
})

it('the examples of the last release are among those that run', needs('the git history', hasHistory), () => {
  const released = releasedReadmes.flatMap((readme) => readme.examples.map(({ code }) => code))
  expect(released.length).toBeGreaterThanOrEqual(releasedReadmes.length || 1)
  expect(examples.map(({ code }) => code)).toEqual(expect.arrayContaining(released))
})

it.each([
  ['npm', 'npm', ['install'], ['ci']],
  ['pnpm', PNPM, PNPM_ADD, ['install', '--frozen-lockfile']],
])(
  '%s installs, extends and reinstalls a project, and asks no registry for @cluster',
  async (name, program, add, ci) => {
    const project = await newProject(name)
    await expect(runIn(project, program, ...add, '@cluster/raft')).rejects.toThrow('404')
    expect(requests.splice(0), 'without tools/vendor').toContain('/@cluster/raft')

    await writeFile(join(project, 'package.json'), '{ "type": "module" }')
    await runIn(project, VENDOR, program, ...add, '@cluster/raft', '@cluster/msgpack')
    await writeFile(join(project, 'vendor/cluster/cluster-raft-1.0.0-01234567.tgz'), 'from an earlier build')
    await runIn(project, VENDOR, program, ...add, '@cluster/peerstore')
    const { dependencies = {} } = await manifestOf(project)
    const files = (await readdir(join(project, 'vendor/cluster'))).map((file) => `file:vendor/cluster/${file}`)
    expect(Object.values(dependencies).sort()).toEqual(files.sort())

    const moved = at(`moved ${name}`)
    await rm(join(project, 'node_modules'), { recursive: true })
    await rename(project, moved)
    await runIn(moved, program, ...ci)
    const folders = await runIn(moved, 'find', 'node_modules', '-type', 'd')
    expect(folders.match(/@cluster\/[\w-]+$/gm)?.sort(), 'one copy of each').toEqual(Object.keys(dependencies))
    const code = examples.find((example) => example.name === 'raft-0')?.code ?? ''
    expect(await runCode(moved, `import '@cluster/peerstore'\n${code}`)).toEqual(promisedBy(code))
    expect(requests).toEqual([])
  },
)

it.each([
  ['@cluster/raft', 'expected a command that installs'],
  [
    'npm install @cluster/testkit',
    '@cluster/testkit is not a library. Fix: choose from @cluster/account-service, @cluster/accounts',
  ],
  ['npm uninstall @cluster/raft', 'expected a command that installs'],
  ['npm install -w app @cluster/raft', '-w would install into another project'],
  ['npm install -D @cluster/raft', '-D would apply to all'],
])('tools/vendor refuses `%s`, and writes nothing', async (line, message) => {
  const project = await newProject(encodeURIComponent(line))
  await expect(runIn(project, VENDOR, ...line.split(' '))).rejects.toThrow(message)
  expect(await readdir(project)).toEqual(['.npmrc'])
})

describe('with everything that the READMEs install', () => {
  const project = at('all')
  const modules = join(project, 'node_modules')

  beforeAll(async () => {
    const lockfile = await readFile(join(ROOT, 'pnpm-lock.yaml'), 'utf8')
    const versionsOf = (name: string) => lockfile.match(new RegExp(`(?<=^  '?${name}@)[\\d.]+(?='?:$)`, 'gm'))
    const newest = (name: string) => versionsOf(name)?.sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0]
    const names = new Set([
      ...libraries.keys(),
      ...[...readmes, ...releasedReadmes].flatMap(({ installs }) => installs),
    ])
    const specs = [...names].map((name) => (libraries.has(name) ? name : `${name}@${newest(name) ?? 'latest'}`))
    // This uses pnpm, because npm needs five times as much CPU.
    await runIn(await newProject('all'), VENDOR, PNPM, ...PNPM_ADD, '--allow-build=yarn', ...specs)
    expect(requests).toEqual([])
  })

  const programs = examples.filter((example) => !isFragment(example) && !needsKubo(example))
  it.each(programs)('the example $name prints what its comments say', async ({ name, isFirst, language, code }) => {
    const folder = join(project, name)
    await mkdir(folder)
    const printed = await runCode(folder, code + callOf(code), language)
    const promised = promisedBy(code)
    // The first example is also that of index.ts. It must state its output, and work again with the files that it left.
    if (isFirst || promised.length > 0) expect(printed).toEqual(promised)
    else expect(printed).not.toEqual([''])
    if (isFirst && (await readdir(folder)).length > 1) expect(await runCode(folder, code, language)).toEqual(promised)
  })

  it.for(examples.filter(needsKubo))('the example $name pins a block of Kubo', withKubo, async (example) => {
    const folder = join(project, example.name)
    await mkdir(folder)
    await using source = await Kubo.start()
    const code = `${example.code}await run('${source.api}', 'data', console.log)\n`
    expect(await runCode(folder, code, example.language)).toEqual(['1 block', expect.stringMatching(/ is pinned$/)])
  })

  it('raft: a MemoryState keeps a Map, a Set, a Date and bytes across a snapshot and a restart', async () => {
    const code = `import { deepStrictEqual } from 'node:assert'
      import { FileStorage, MemoryState, RaftNode, silentLogger as logger } from '@cluster/raft'
      const value = new Map([['key', [new Set([1]), new Date(2), Uint8Array.of(3)]]])
      const config = { id: 'a', snapshotThreshold: 1, snapshotIntervalMs: 1 }
      const open = (stateMachine) =>
        new RaftNode({ stateMachine, storage: new FileStorage({ folder: 'log', nodeId: 'a', logger }) }, config)
      const first = open(new MemoryState(new Map(), () => value))
      await first.bootstrap({ servers: [{ id: 'a', suffrage: 'voter' }] })
      await first.start()
      await first.whenLeading()
      await first.propose(Uint8Array.of(1))
      while (first.status().snapshotIndex < first.status().lastIndex) await first.nextTick()
      await first.stop()
      const state = new MemoryState(new Map(), () => 'replayed from the log')
      const second = open(state)
      await second.start()
      await second.whenLeading()
      await second.stop()
      deepStrictEqual(state.value, value)
      console.log('restored')`
    expect(await runCode(project, code)).toEqual(['restored'])
  })

  it('rest-api: a server and its client', async () => {
    const cwd = join(project, 'rest-api')
    const filter = (file: string) => basename(file) !== 'node_modules'
    await cp(join(ROOT, 'examples/rest-api'), cwd, { recursive: true, filter })
    using server = spawn(process.execPath, ['embed.ts', LOOPBACK], { stdio: ['ignore', 'pipe', 'ignore'], cwd, env })
    const [line] = await once(createInterface(server.stdout), 'line')
    const host = String(line).replace('listening at ', '')
    expect(await runIn(cwd, process.execPath, 'client.ts', host)).toContain('pinned bafk')
  })

  it('no packages are installed that are never loaded', async () => {
    const names = await readdir(join(modules, '.pnpm'))
    expect(names.filter((name) => /^(react-native@|vitest@|@cluster\+testkit@|@helia\+)/.test(name))).toEqual([])
    expect((await neededBy(modules, '@cluster/rest-api')).join()).not.toMatch(/libp2p/)
    expect((await neededBy(modules, '@cluster/kubo-connector')).join()).not.toMatch(/libp2p|level/)
  })

  it('the types of all exports, and of the fragments, check without skipLibCheck', async () => {
    const manifests = await Promise.all([...libraries.keys()].map((name) => manifestOf(join(modules, name))))
    const imports = manifests
      .flatMap(({ name, exports = {} }) => Object.keys(exports).map((path) => join(name, path)))
      .filter((name) => !name.endsWith('/testing'))
      .map((name, i) => `import type * as m${i} from '${name}'\n`)
    await writeFile(join(project, 'types.ts'), imports.join(''))
    await writeFile(join(project, 'context.d.ts'), FRAGMENT_CONTEXT)
    const fragments = examples.filter(isFragment)
    for (const { name, code } of fragments) await writeFile(join(project, `${name}.mts`), code)
    const files = ['types.ts', 'context.d.ts', ...fragments.map(({ name }) => `${name}.mts`)]
    const flags = ['--module', 'nodenext', '--target', 'es2024', '--strict', '--noEmit', '--singleThreaded']
    const types = ['--types', 'node', '--typeRoots', join(ROOT, 'node_modules/@types')]
    expect(await runIn(project, join(ROOT, 'node_modules/.bin/tsc'), ...flags, ...types, ...files)).toBe('')
  })
})
