import { mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { librariesOf, manifestOf, packPackages } from './packages.ts'
import { ROOT, sandbox } from './sandbox.ts'

/* Tests the npm packages of a release. The contents of the libraries are tested in vendor.slow.long.test.ts. */

const { at, run, smokeTest } = await sandbox()
const { name: programs, version } = await manifestOf(ROOT)
const fileOf = (name: string) => `${name.replace('@cluster/', 'cluster-')}-${version}.tgz`

beforeAll(async () => {
  await packPackages(ROOT, at('dist'))
  await run('npm', 'install', '--global', `./dist/${fileOf(programs)}`)
})

it('the installed programs can run a peer and add a file', () => smokeTest(at('global/bin')))

it.each(['ctl', 'service'])('the package @cluster/%s contains its program', async (name) => {
  // Here, it finds the Node and the native modules of the installed programs.
  const folder = at('global/lib/node_modules', programs, name)
  await mkdir(folder)
  await run('tar', '-xzf', at('dist', fileOf(`@cluster/${name}`)), '-C', folder)
  expect(await run(join(folder, `package/bin/ipfs-cluster-${name}`), '--help')).toContain('COMMANDS:')
})

it('no package exports its harness', async () => {
  const paths = async (name: string) => {
    const { exports } = JSON.parse(await run('tar', '-xzOf', at('dist', fileOf(name)), 'package/package.json'))
    return Object.keys(exports)
  }
  expect(await paths('@cluster/pinset')).toEqual(['.', './import-plan'])
  expect(await paths('@cluster/ctl')).toEqual(['./plugin', './package.json'])
})

it('the release has every package, and every @cluster package that those depend on', async () => {
  const names = [programs, '@cluster/ctl', '@cluster/service', ...(await librariesOf(ROOT)).keys()]
  expect((await readdir(at('dist'))).sort()).toEqual(names.map(fileOf).sort())
  const released = names.flatMap((name) => [`${name}@${version}`, `${name}@^${version}`])
  for (const name of names) {
    const { dependencies = {} } = JSON.parse(
      await run('tar', '-xzOf', at('dist', fileOf(name)), 'package/package.json'),
    )
    const needed = Object.entries(dependencies).map((entry) => entry.join('@'))
    expect(
      needed.filter((spec) => spec.startsWith('@cluster/') && !released.includes(spec)),
      name,
    ).toEqual([])
  }
})
