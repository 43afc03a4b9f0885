import { execFileSync } from 'node:child_process'
import { chmod, copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nodeFlags } from './node-flags.ts'
import { setRunPath } from './run-path.ts'

const POSTJECT = join(import.meta.dirname, '../../node_modules/postject/dist/cli.js')
/**
 * The sentinel string of Node's single executable applications. Node only runs an embedded script if the flag after
 * this string is set in its binary.
 */
const FUSE = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2'

/** The embedded script. It picks the program from the name that the executable was invoked with. */
const MAIN = `'use strict'
const name = require('node:path').basename(process.argv0)
const program = name === 'ipfs-cluster-ctl' ? 'ctl' : 'service'
const load = require('node:module').createRequire(process.execPath)
load(\`../lib/ipfs-cluster/apps/\${program}/bin/ipfs-cluster-\${program}.cjs\`)
`

/** Search path for libstdc++. The distribution's copy comes first, because the bundled one may need a newer libc. */
const LIBRARIES = {
  'linux-x64': '/usr/lib/x86_64-linux-gnu:/lib/x86_64-linux-gnu:/usr/lib64:/lib64:/usr/lib:$ORIGIN/../lib/ipfs-cluster',
  'linux-arm64':
    '/usr/lib/aarch64-linux-gnu:/lib/aarch64-linux-gnu:/usr/lib64:/lib64:/usr/lib:$ORIGIN/../lib/ipfs-cluster',
}

/**
 * Builds one Linux executable that acts as ipfs-cluster-service or ipfs-cluster-ctl, depending on the name it is
 * invoked with. Unlike a launcher script, it needs no shell. If the system lacks a shared library that Node needs, the
 * executable uses the bundled copy.
 */
export async function writeExecutable(node: string, bin: string, platform: string): Promise<void> {
  const runPath = platform === 'linux-arm64' ? LIBRARIES['linux-arm64'] : LIBRARIES['linux-x64']
  const temporary = await mkdtemp(join(tmpdir(), 'executable-'))
  const at = (name: string) => join(temporary, name)
  try {
    await writeFile(at('main.cjs'), MAIN)
    await writeFile(at('run-path'), `${runPath}\0`)
    const config = {
      main: at('main.cjs'),
      output: at('blob'),
      assets: { runPath: at('run-path') },
      execArgv: await nodeFlags(),
    }
    await writeFile(at('config.json'), JSON.stringify({ ...config, disableExperimentalSEAWarning: true }))
    execFileSync(process.execPath, ['--experimental-sea-config', at('config.json')], { stdio: 'pipe' })
    const file = join(bin, 'ipfs-cluster-service')
    await copyFile(node, file)
    execFileSync(process.execPath, [POSTJECT, file, 'NODE_SEA_BLOB', at('blob'), '--sentinel-fuse', FUSE], {
      stdio: 'pipe',
    })
    const content = await readFile(file)
    setRunPath(content, runPath)
    await writeFile(file, content)
    await chmod(file, 0o755)
  } finally {
    await rm(temporary, { recursive: true })
  }
}
