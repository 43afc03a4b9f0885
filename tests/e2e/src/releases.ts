import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, realpath, rm, symlink } from 'node:fs/promises'
import { basename, delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import type { Programs } from './command.ts'

const ROOT = join(import.meta.dirname, '../../..')
const CACHE = join(import.meta.dirname, '../.cache')

const BUILD = `
git -C "$1" archive "$2" | tar -x
pnpm install --frozen-lockfile --ignore-scripts
PATH=$PWD/node_modules/.bin:$PATH
for app in packages/dashboard apps/ctl apps/service; do (cd $app && node build.ts); done`

/** Builds a commit in a new directory and links `link` to it, so that test files can do so at the same time. */
async function build(commit: string, link: string): Promise<void> {
  await mkdir(CACHE, { recursive: true })
  const folder = await mkdtemp(`${link}-`)
  const env = { ...process.env, PATH: `${join(ROOT, 'node_modules/.bin')}${delimiter}${process.env.PATH}` }
  try {
    await promisify(execFile)('sh', ['-ec', BUILD, 'build', ROOT, commit], { cwd: folder, env })
    await symlink(basename(folder), link)
  } catch (err) {
    await rm(folder, { recursive: true, force: true })
    // Another file may have finished first.
    if (!existsSync(link)) throw err
  }
}

/** Returns the programs of an earlier commit. The first call builds it, which takes a minute and needs the npm registry. */
export async function releaseAt(commit: string): Promise<Programs> {
  const link = join(CACHE, `${commit}.release`)
  if (!existsSync(link)) await build(commit, link)
  const folder = await realpath(link)
  const programOf = (app: string) => join(folder, `apps/${app}/bin/ipfs-cluster-${app}`)
  return { service: programOf('service'), ctl: programOf('ctl') }
}
