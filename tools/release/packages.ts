import { execFile } from 'node:child_process'
import { globSync } from 'node:fs'
import { copyFile, cp, mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { PROGRAMS } from '../docs/cli.ts'

export const PNPM = join(import.meta.dirname, '../../node_modules/.bin/pnpm')

interface Manifest {
  readonly name: string
  readonly private?: boolean
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
  readonly exports?: Readonly<Record<string, unknown>>
  readonly [key: string]: unknown
}

export const manifestOf = async (folder: string): Promise<Manifest> =>
  JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'))

/** Maps the name of each published library to its directory. */
export async function librariesOf(root: string): Promise<ReadonlyMap<string, string>> {
  const libraries = new Map<string, string>()
  for (const file of globSync('packages/*/package.json', { cwd: root }).sort()) {
    const folder = join(root, dirname(file))
    const manifest = await manifestOf(folder)
    if (manifest.private !== true) libraries.set(manifest.name, folder)
  }
  return libraries
}

/** Runs `pnpm pack` without scripts, and returns the paths of the tarballs. */
export async function pack(cwd: string, to: string, ...flags: readonly string[]): Promise<string[]> {
  const args = ['pack', '--json', '--config.ignore-scripts=true', '--pack-destination', to, ...flags]
  const { stdout } = await promisify(execFile)(PNPM, args, { cwd, maxBuffer: 2 ** 26 })
  const packed: readonly { filename: string }[] = [JSON.parse(stdout)].flat()
  return packed.map(({ filename }) => filename)
}

/** Packs the already built packages into npm tarballs. */
export async function packPackages(root: string, to: string): Promise<void> {
  const programs = await mkdtemp(join(tmpdir(), 'programs-'))
  try {
    await copyPrograms(root, programs)
    for (const file of ['LICENSE', 'README.md']) await copyFile(join(root, file), join(programs, file))
    await writeFile(join(programs, 'package.json'), JSON.stringify(await programsManifest(root), null, 2))
    const filters = ['./apps/*', ...(await librariesOf(root)).keys()].map((name) => `--filter=${name}`)
    await Promise.all([pack(programs, to), pack(root, to, ...filters)])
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
