import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { FakeKubo } from '../../packages/testkit/src/index.ts'
import { packPackages, publishedPackages } from './packages.ts'
import { LOOPBACK, ROOT, sandbox } from './sandbox.ts'

/**
 * Tests the packages and programs as users install them. The tests must not load any code from the repository checkout.
 */

/** The third-party packages that the README examples import. */
const OTHERS = [
  'fastify',
  'libp2p',
  '@libp2p/tcp',
  '@libp2p/crypto',
  '@chainsafe/libp2p-noise',
  '@chainsafe/libp2p-yamux',
]

const kubo = await FakeKubo.start()
afterAll(() => kubo[Symbol.asyncDispose]())
const { at, env, run, runIn, smokeTest } = await sandbox({ KUBO: kubo.api, FOLDER: 'data' })
/** The Node that was installed with the programs. */
const node = at('node_modules/.bin/node')

beforeAll(async () => {
  await mkdir(at('packages'))
  await packPackages(ROOT, at('packages'))
  await writeFile(at('package.json'), '{ "type": "module" }')
  const lockfile = await readFile(join(ROOT, 'pnpm-lock.yaml'), 'utf8')
  const others = OTHERS.map((name) => `${name}@${new RegExp(`^  '?${name}@([\\d.]+)'?:$`, 'm').exec(lockfile)?.[1]}`)
  const ours = (await readdir(at('packages'))).map((name) => `./packages/${name}`)
  await run('npm', 'install', '--no-audit', '--no-fund', ...ours, ...others)
})

/**
 * If a README example exports a `main` or `run` function, returns a line of code that calls it. Otherwise returns an
 * empty string.
 */
const callOf = (code: string): string => {
  if (code.includes('export async function main(words')) return "console.log(await main(['greet', 'ada']))\n"
  const [signature = ''] = /^export const run = .*$/m.exec(code) ?? []
  const given = [...signature.matchAll(/[(,] ?(folder|print): /g)].map(([, name]) => name)
  const values = given.map((name) => (name === 'print' ? 'console.log' : "'data'"))
  return signature === '' ? '' : `await run(${values.join(', ')})\n`
}

describe('the README examples run against the installed packages', async () => {
  const packages = (await publishedPackages(ROOT)).filter((folder) => !folder.includes('/apps/'))
  const examples = packages.map(async (folder) => {
    const readme = await readFile(join(folder, 'README.md'), 'utf8')
    return [...readme.matchAll(/```(js|ts)\n([\s\S]*?)```/g)].map(([, language = '', code = ''], i) => ({
      name: `${basename(folder)}-${i}`,
      language,
      code,
    }))
  })
  const isWhole = ({ name, language, code }: { name: string; language: string; code: string }) =>
    // Skip the REST API snippets, because they are fragments of the example programs that are tested below. Also skip
    // the Kubo example, which has its own test.
    !(/^(rest-api|dashboard)/.test(name) && language === 'ts') && !code.includes('kuboAddress')

  it.concurrent.each((await Promise.all(examples)).flat().filter(isWhole))(
    '$name',
    async ({ name, language, code }) => {
      const folder = at(`example-${name}`)
      await mkdir(folder)
      await writeFile(join(folder, `example.${language}`), code + callOf(code))
      const printed = await runIn(folder, node, '--disable-warning=ExperimentalWarning', `example.${language}`)
      const promised = [...code.matchAll(/console\.log\(.*\) \/\/ (.*)$/gm)].map(([, text]) => text)
      if (promised.length > 0) expect(printed.trimEnd().split('\n')).toEqual(promised)
      else expect(printed).not.toBe('')
    },
  )

  it('rest-api: a server and its client', async () => {
    await cp(join(ROOT, 'examples/rest-api'), at('rest-api'), {
      recursive: true,
      filter: (file) => !file.includes('node_modules'),
    })
    const server = spawn(node, [at('rest-api/embed.ts'), LOOPBACK], { stdio: ['ignore', 'pipe', 'ignore'], env })
    onTestFinished(() => void server.kill())
    const [line] = await once(createInterface(server.stdout), 'line')
    expect(await run(node, at('rest-api/client.ts'), String(line).replace('listening at ', ''))).toContain(
      'pinned bafk',
    )
  })
})

it("each README's install commands name the packages of ours that its examples import", async () => {
  for (const folder of (await publishedPackages(ROOT)).filter((one) => !one.includes('/apps/'))) {
    const readme = await readFile(join(folder, 'README.md'), 'utf8')
    const installed = readme.match(/npm install [^#`\n]*/g)?.flatMap((line) => line.split(' ')) ?? []
    const imported = readme.match(/(?<= from ')@cluster\/[\w-]+/g) ?? []
    expect(
      imported.filter((name) => !installed.includes(name)),
      folder,
    ).toEqual([])
  }
})

it('installs no packages that are never loaded', async () => {
  const { packages }: Lockfile = JSON.parse(await readFile(at('package-lock.json'), 'utf8'))
  const names = Object.keys(packages).map((path) => path.replace(/^.*node_modules\//, ''))
  expect(names.filter((name) => /^(react-native|vitest|@cluster\/testkit|@helia\/.*)$/.test(name))).toEqual([])
  expect([...neededBy(packages, '@cluster/rest-api')].filter((name) => name.includes('libp2p'))).toEqual([])
  expect([...neededBy(packages, '@cluster/kubo-connector')].filter((name) => /libp2p|level/.test(name))).toEqual([])
})

it('the types of all exports check without skipLibCheck', async () => {
  const packages = (await publishedPackages(ROOT)).filter((folder) => !folder.includes('/apps/'))
  const names = packages.map(async (folder) => {
    const about: { name: string; exports: object } = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'))
    const paths = Object.keys(about.exports).filter((path) => !path.endsWith('/testing'))
    return paths.map((path) => join(about.name, path))
  })
  const imports = (await Promise.all(names)).flat().map((name, i) => `import type * as m${i} from '${name}'\n`)
  await writeFile(at('types.ts'), imports.join(''))
  const flags = ['--module', 'nodenext', '--target', 'es2024', '--strict', '--noEmit']
  const types = ['--types', 'node', '--typeRoots', join(ROOT, 'node_modules/@types')]
  // tsc prints its errors to stdout, which the message of a failed command omits.
  const errors = await run(join(ROOT, 'node_modules/.bin/tsc'), ...flags, ...types, 'types.ts').catch(
    (err: Error & { stdout: string }) => `${err.message}${err.stdout}`,
  )
  expect(errors).toBe('')
})

it('the programs can run a peer and add a file', () => smokeTest(at('node_modules/.bin')))

interface Lockfile {
  readonly packages: Readonly<Record<string, { readonly dependencies?: Readonly<Record<string, string>> }>>
}

/** Returns a package's transitive dependencies, wherever npm has placed them. */
function neededBy(packages: Lockfile['packages'], name: string, found = new Set<string>()): Set<string> {
  if (found.has(name)) return found
  found.add(name)
  for (const other of Object.keys(packages[`node_modules/${name}`]?.dependencies ?? {}))
    neededBy(packages, other, found)
  return found
}
