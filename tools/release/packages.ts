import { execFile } from 'node:child_process'
import { copyFile, cp, mkdtemp, readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { PROGRAMS } from '../docs/cli.ts'

const run = promisify(execFile)

interface Manifest {
  readonly name: string
  readonly private?: boolean
  readonly dependencies?: Readonly<Record<string, string>>
  readonly [key: string]: unknown
}

const manifestOf = async (folder: string): Promise<Manifest> =>
  JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'))

/** Returns the directories of all published packages, except the root package that contains all programs. */
export async function publishedPackages(root: string): Promise<string[]> {
  const folders = ['packages', 'apps'].map(async (kind) =>
    (await readdir(join(root, kind))).map((name) => join(root, kind, name)),
  )
  const published = (await Promise.all(folders)).flat().map(async (folder) => {
    const { private: isPrivate } = await manifestOf(folder)
    return isPrivate === true ? [] : [folder]
  })
  return (await Promise.all(published)).flat()
}

/** Packs the already built packages into npm tarballs. */
export async function packPackages(root: string, to: string): Promise<void> {
  const programs = await mkdtemp(join(tmpdir(), 'programs-'))
  try {
    await copyPrograms(root, programs)
    for (const file of ['LICENSE', 'README.md']) await copyFile(join(root, file), join(programs, file))
    await writeFile(join(programs, 'package.json'), JSON.stringify(await programsManifest(root), null, 2))
    const flags = ['pack', '--config.ignore-scripts=true', '--pack-destination', to]
    await Promise.all([programs, ...(await publishedPackages(root))].map((cwd) => run('pnpm', flags, { cwd })))
  } finally {
    await rm(programs, { recursive: true })
  }
}

/**
 * Builds the package.json of the npm package that contains all programs. Its dependencies are those of
 * ipfs-cluster-service.
 */
async function programsManifest(root: string): Promise<Manifest> {
  const { name, version, description, license } = await manifestOf(root)
  const { engines, dependencies = {}, optionalDependencies } = await manifestOf(join(root, 'apps/service'))
  const bin = Object.fromEntries(
    Object.entries(PROGRAMS).map(([program, file]) => [program, file.replace(/\.cjs$/, '')]),
  )
  return { name, version, description, license, engines, bin, dependencies, optionalDependencies }
}

/** Copies all programs, keeping their package layout. */
export async function copyPrograms(root: string, to: string): Promise<void> {
  const filter = (file: string) => !file.endsWith('.map')
  for (const path of ['ctl', 'service'].flatMap((name) =>
    ['bin', 'dist', 'package.json'].map((part) => join('apps', name, part)),
  ))
    await cp(join(root, path), join(to, path), { recursive: true, filter })
}

/**
 * Finds a package's transitive dependencies, and maps the name of each to the directory where pnpm installed it. Throws
 * if two versions of a package are needed, since they could not share a flat node_modules.
 */
export async function packagesOf(folder: string, found = new Map<string, string>()): Promise<Map<string, string>> {
  const { dependencies = {} } = await manifestOf(folder)
  // In pnpm's store, dependencies are siblings of the package; in the workspace, they are in its own node_modules.
  const [, modules = join(folder, 'node_modules')] = /^(.*\/node_modules)\//.exec(folder) ?? []
  for (const name of Object.keys(dependencies)) {
    const resolved = await realpath(join(modules, name))
    if (found.get(name) === resolved) continue
    if (found.has(name)) throw new Error(`two versions of ${name} are needed`)
    await packagesOf(resolved, found.set(name, resolved))
  }
  return found
}
