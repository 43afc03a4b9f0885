import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { librariesOf, manifestOf, pack } from './packages.ts'

/*
 * `tools/vendor npm install @cluster/raft …` runs an install command in the user's project, with tarballs from this clone
 * in place of the `@cluster` packages: docs/operations/installing.md#libraries.
 */

const ROOT = join(import.meta.dirname, '../..')
const FOLDER = 'vendor/cluster'
const SCRIPT = join(ROOT, 'tools/vendor')

function fail(cause: string, fix: string): never {
  console.error(`error: ${cause}. Fix: ${fix}`)
  process.exit(1)
}

const isOurs = (word: string): boolean => word.startsWith('@cluster/')
const isInstall = (word: string): boolean => ['install', 'i', 'add'].includes(word)

const [program = '', ...args] = process.argv.slice(2)
if (!/^[\w./]/.test(program) || !args.some(isInstall) || !args.some(isOurs))
  fail(
    'expected a command that installs @cluster packages',
    `run \`${SCRIPT} npm install @cluster/NAME\`, or the same with \`pnpm add\``,
  )
if (`${process.cwd()}/`.startsWith(`${ROOT}/`))
  fail(`${process.cwd()} is in the clone itself`, "run the command in your project's directory")
const dev = args.find((word) => word === '-D' || word === '--save-dev')
if (dev !== undefined) fail(`${dev} would apply to all @cluster packages of the project`, 'omit it')
const elsewhere = args.find((word) => /^(-[gwrCF]|--(global|workspaces?|recursive|filter|prefix|dir))(=|$)/.test(word))
if (elsewhere !== undefined)
  fail(`${elsewhere} would install into another project`, "omit it, and run the command in that project's directory")

const libraries = await librariesOf(ROOT)
const project = existsSync('package.json')
  ? await manifestOf('.').catch((err) => fail(`cannot read ${resolve('package.json')}: ${err}`, 'correct that file'))
  : undefined
// The packages that the project already has are packed again, so that all come from the same build.
const installed = Object.keys({ ...project?.dependencies, ...project?.devDependencies })
const names = new Set([...args.filter(isOurs), ...installed.filter((name) => libraries.has(name))])
for (const name of names) {
  const folder =
    libraries.get(name) ?? fail(`${name} is not a library`, `choose from ${[...libraries.keys()].join(', ')}`)
  if (!existsSync(join(folder, 'dist/index.js'))) fail(`${name} is not built`, `run \`npx pnpm build\` in ${ROOT}`)
  const { dependencies = {} } = await manifestOf(folder)
  for (const sibling of Object.keys(dependencies).filter(isOurs)) names.add(sibling)
}

// Without a package.json, the package manager would install into a project in a parent directory.
if (project === undefined) {
  console.error(`starting a new project in ${process.cwd()}, which has no package.json`)
  await writeFile('package.json', '{\n  "type": "module"\n}\n')
}
const hooks = `--config.pnpmfile=${join(import.meta.dirname, 'vendor-hooks.mjs')}`
const files: string[] = []
for (const file of await pack(ROOT, resolve(FOLDER), hooks, ...[...names].map((name) => `--filter=${name}`))) {
  // Commits share a version number, and package managers take a file whose name they know from their cache.
  const unique = `./${FOLDER}/${basename(file, '.tgz')}-${hash('sha256', await readFile(file)).slice(0, 8)}.tgz`
  await rename(file, unique)
  files.push(unique)
}

const { error, status } = spawnSync(program, [...args.filter((word) => !isOurs(word)), ...files], { stdio: 'inherit' })
if (error) fail(`cannot run ${program}: ${error.message}`, 'install it, or use `npm install` or `npx pnpm add`')
if (status !== 0) process.exit(status ?? 1)

// Delete the tarballs that the project no longer uses.
const manifest = await readFile('package.json', 'utf8')
for (const name of await readdir(FOLDER))
  if (/^cluster-.*-\w{8}\.tgz$/.test(name) && !manifest.includes(name) && !files.includes(`./${FOLDER}/${name}`))
    await rm(join(FOLDER, name))
