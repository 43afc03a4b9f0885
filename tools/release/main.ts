import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { cp, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { parseArgs } from 'node:util'
import { makeArchive } from './archive.ts'
import { packPackages } from './packages.ts'
import { installNodes, isPlatform, PLATFORMS } from './platforms.ts'

/*
 * `pnpm release [--folder dist] [--platform linux-x64]...` writes the release artifacts: a self-contained archive per
 * platform, the npm packages, and their checksums.
 */

const ROOT = join(import.meta.dirname, '../..')

async function checksums(folder: string): Promise<string> {
  const files = (await readdir(folder)).filter((name) => name.endsWith('gz')).sort()
  const lines = files.map(async (name) => {
    const hash = createHash('sha256')
    await pipeline(createReadStream(join(folder, name)), hash)
    return `${hash.digest('hex')}  ${name}\n`
  })
  return (await Promise.all(lines)).join('')
}

const { values } = parseArgs({
  options: {
    folder: { type: 'string', default: join(ROOT, 'dist') },
    platform: { type: 'string', multiple: true, default: Object.keys(PLATFORMS) },
  },
})
const platforms = values.platform.filter(isPlatform)
if (platforms.length < values.platform.length) {
  console.error(`unknown platform: choose from ${Object.keys(PLATFORMS).join(', ')}`)
  process.exit(1)
}
installNodes(platforms)
const folder = resolve(values.folder)
await mkdir(folder, { recursive: true })
execFileSync('sh', ['tools/build/build.sh'], { cwd: ROOT, stdio: 'inherit' })
// Build the type declarations for plugin authors. The regular build omits them, because they take longer than the rest
// of the build.
for (const name of ['ctl', 'service'])
  execFileSync('pnpm', ['run', 'prepack'], { cwd: join(ROOT, 'apps', name), stdio: ['ignore', 'ignore', 'inherit'] })
// Write the artifacts to a staging directory first. This way, unrelated files in the output directory are neither
// deleted nor included in the checksums.
const staging = await mkdtemp(join(tmpdir(), 'release-files-'))
try {
  await packPackages(ROOT, staging)
  for (const platform of platforms) await makeArchive(ROOT, staging, platform)
  await writeFile(join(staging, 'SHA256SUMS'), await checksums(staging))
  await cp(staging, folder, { recursive: true })
  for (const name of await readdir(staging)) console.log(join(folder, name))
} finally {
  await rm(staging, { recursive: true, force: true })
}
