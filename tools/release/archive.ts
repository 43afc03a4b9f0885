import { execFileSync } from 'node:child_process'
import { copyFile, cp, mkdir, mkdtemp, readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { formatNotices, NOTICES, noticesOf, parseNotices } from '../build/notices.ts'
import { flagsOf, PROGRAMS } from '../docs/cli.ts'
import { compiledNoticesOf } from './compiled.ts'
import { copyLibraries } from './libraries.ts'
import { manPage } from './man-page.ts'
import { copyPrograms, packagesOf } from './packages.ts'
import { koffiOf, nodeOf, type Platform } from './platforms.ts'
import { writeScripts } from './script.ts'

/** Location of the programs and their dependencies. The layout also works when unpacked into `/usr/local`. */
const HOME = 'lib/ipfs-cluster'
const COMPLETIONS = {
  bash: (name: string) => `share/bash-completion/completions/${name}`,
  zsh: (name: string) => `share/zsh/site-functions/_${name}`,
  fish: (name: string) => `share/fish/vendor_completions.d/${name}.fish`,
}

/** The directories of the packages that are not bundled, by name. */
type Packages = ReadonlyMap<string, string>

/** Builds the archive for a platform and returns its path. */
export async function makeArchive(root: string, folder: string, platform: Platform): Promise<string> {
  const { version }: { version: string } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'))
  const name = `ipfs-cluster-${version}-${platform}`
  const temporary = await mkdtemp(join(tmpdir(), 'release-'))
  try {
    await layOut(root, join(temporary, name), platform)
    const archive = join(folder, `${name}.tar.gz`)
    execFileSync('tar', ['-czf', archive, '--owner=0', '--group=0', '-C', temporary, name])
    return archive
  } finally {
    await rm(temporary, { recursive: true, force: true })
  }
}

/** Fills a directory with the programs, all their dependencies except libc, their documentation and all licences. */
export async function layOut(root: string, target: string, platform: Platform): Promise<void> {
  const home = join(target, HOME)
  const packages = new Map([...(await packagesOf(join(root, 'apps/service'))), ...koffiOf(platform)])
  await installPrograms(root, home, platform, packages)
  const bundled = ['service/dist', 'service/dist/page', 'ctl/dist'].map((part) =>
    readFile(join(root, 'apps', part, NOTICES), 'utf8'),
  )
  const notices = [
    ...(await Promise.all(bundled)).flatMap(parseNotices),
    ...(await packageNotices(packages)),
    // This file covers the libraries in Node too.
    `Node.js\n\n${await readFile(join(nodeOf(platform), 'LICENSE'), 'utf8')}`,
  ]
  await mkdir(join(target, 'bin'))
  if (platform.startsWith('linux-')) notices.push(...(await copyLibraries(platform, join(home, 'lib'))))
  await writeScripts(join(nodeOf(platform), 'bin/node'), target, HOME)
  await writeFile(join(target, NOTICES), formatNotices(notices))
  for (const file of ['LICENSE', 'CHANGELOG.md']) await copyFile(join(root, file), join(target, file))
  await copyFile(join(root, 'docs/operations/installing.md'), join(target, 'README.md'))
  await addDocuments(root, target)
  // The modes so far depend on the builder's umask, but every user must be able to run the installed programs.
  execFileSync('chmod', ['-R', 'u=rwX,go=rX', target])
}

/** Copies all programs and their dependencies for one platform. */
async function installPrograms(root: string, to: string, platform: Platform, packages: Packages): Promise<void> {
  await copyPrograms(root, to)
  const [os = '', arch = ''] = platform.split('-')
  // The sources of LevelDB and koffi are only needed to build them, and the bundled Node needs glibc.
  const isUnneeded = (path: string) =>
    /\/(classic-level\/deps|koffi\/(doc|lib|vendor)|musl_\w+)$/.test(path) ||
    (basename(dirname(path)) === 'prebuilds' && ![os, arch].every((word) => basename(path).includes(word)))
  for (const [name, folder] of packages)
    await cp(await realpath(folder), join(to, 'node_modules', name), {
      recursive: true,
      filter: (path) => !isUnneeded(path),
    })
  for (const path of await readdir(to, { recursive: true })) if (isForeignCache(path, arch)) await rm(join(to, path))
}

/**
 * Whether a file is a V8 code cache for a CPU architecture other than `arch`. Caches are only valid for the
 * architecture of the build machine.
 */
const isForeignCache = (path: string, arch: string): boolean =>
  path.endsWith('.cache') && !path.endsWith(`.${arch}.cache`)

/** Throws if a package, or code that is compiled into it, lacks a licence text. */
export async function packageNotices(packages: Packages): Promise<readonly string[]> {
  const notices = [...packages.values()].flatMap((folder) => [noticesOf(folder), compiledNoticesOf(folder)])
  return (await Promise.all(notices)).flat()
}

async function addDocuments(root: string, target: string): Promise<void> {
  const write = async (path: string, text: string) => {
    await mkdir(dirname(join(target, path)), { recursive: true })
    await writeFile(join(target, path), text)
  }
  for (const [name, bin] of Object.entries(PROGRAMS)) {
    await write(`share/man/man1/${name}.1`, manPage(name))
    for (const [shell, pathOf] of Object.entries(COMPLETIONS))
      await write(
        pathOf(name),
        execFileSync(process.execPath, [...flagsOf(name), join(root, bin), 'completion', shell], { encoding: 'utf8' }),
      )
  }
  await cp(join(import.meta.dirname, 'ipfs-cluster.service'), join(target, 'share/systemd/ipfs-cluster.service'))
}
