import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import type { Programs } from './command.ts'

const ROOT = join(import.meta.dirname, '../../..')
const CACHE = join(import.meta.dirname, '../.cache')

/** The commit of the last release, 1.2.0. */
export const LAST_RELEASE = 'af8553c8'

const BUILD = `
git -C "$1" archive "$2" | tar -x
pnpm install --frozen-lockfile --ignore-scripts
PATH=$PWD/node_modules/.bin:$PATH
for app in packages/dashboard apps/ctl apps/service; do [ ! -d $app ] || (cd $app && node build.ts); done`

/** False in a shallow clone, and without git. */
export const hasCommit = (commit: string): boolean =>
  spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status === 0

/** Returns the programs of an earlier commit. Each commit is built once, which takes a minute and needs the npm registry. */
export async function releaseAt(commit: string): Promise<Programs> {
  const folder = join(CACHE, commit)
  const marker = `${folder}.built`
  if (!existsSync(marker)) {
    await rm(folder, { recursive: true, force: true })
    await mkdir(folder, { recursive: true })
    const env = { ...process.env, PATH: `${join(ROOT, 'node_modules/.bin')}${delimiter}${process.env.PATH}` }
    await promisify(execFile)('sh', ['-ec', BUILD, 'build', ROOT, commit], { cwd: folder, env })
    await writeFile(marker, '')
  }
  const programOf = (app: string) => {
    const launcher = join(folder, `apps/${app}/bin/ipfs-cluster-${app}`)
    // The first release has no shell launchers.
    return existsSync(launcher) ? launcher : `${launcher}.cjs`
  }
  return { service: programOf('service'), ctl: programOf('ctl') }
}
