import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { layOut } from './archive.ts'
import { installNodes } from './platforms.ts'

const ROOT = join(import.meta.dirname, '../..')
const OTHER_FILES = [
  'bin/ipfs-cluster-other',
  'etc/ipfs-cluster/identity.json',
  'share/man/man1/ipfs-cluster-other.1',
  'src/ipfs-cluster-2.0.0-linux-x64/README.md',
  'var/ipfs-cluster/raft/wal/1',
  'var/ipfs-cluster.backup',
]

it('the documented commands remove everything that the archive installed, and nothing else', async () => {
  const root = await mkdtemp(join(tmpdir(), 'uninstall-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const prefix = join(root, 'prefix')
  for (const file of OTHER_FILES) {
    await mkdir(dirname(join(prefix, file)), { recursive: true })
    await writeFile(join(prefix, file), '')
  }
  const { version } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'))
  installNodes(['linux-x64'])
  await layOut(ROOT, join(root, `ipfs-cluster-${version}-linux-x64`), 'linux-x64')
  const page = await readFile(join(ROOT, 'docs/operations/installing.md'), 'utf8')
  const runCommandsAfter = (words: string) => {
    const [, script = ''] = /```sh\n(.*?)```/s.exec(page.slice(page.indexOf(words))) ?? []
    const local = script.replaceAll('sudo ', '').replaceAll('/usr/local', '"$PREFIX"')
    expect(local, 'only the temporary prefix is touched').not.toMatch(/\s[/~]|\.\./)
    execFileSync('sh', ['-ec', local.replace(/-\d+\.\d+\.\d+-/, `-${version}-`)], {
      cwd: root,
      env: { PATH: process.env.PATH, PREFIX: prefix },
    })
  }
  const files = async () =>
    (await readdir(prefix, { recursive: true, withFileTypes: true }))
      .filter((entry) => !entry.isDirectory())
      .map(({ parentPath, name }) => relative(prefix, join(parentPath, name)))
      .sort()

  runCommandsAfter('completions for everybody')
  expect(await files()).toContain('bin/ipfs-cluster-service')
  runCommandsAfter('**Remove** them')
  expect(await files()).toEqual(OTHER_FILES.toSorted())
})
