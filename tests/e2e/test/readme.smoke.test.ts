import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { environmentOf, Program, reservePortOffset } from '../../../tools/local-cluster/testing.ts'
import { openLink } from '../src/gateway.ts'
import { ADD_A_FILE, IMPORT_EXAMPLE, INSTALL, inlineCommand, README, ROOT, START, TEST } from '../src/readme.ts'

/*
 * Follows the README with the built programs of this checkout. Only the ports and the directories differ, so that the
 * user's own cluster can keep running. `readme.e2e.test.ts` runs the install, and the commands for three machines.
 */

it('the README has no other code than what the tests and CI run', async () => {
  expect(README.match(/^```\w+/gm)).toEqual(['```sh', '```sh', '```sh', '```sh', '```js'])
  expect(TEST[0]).toBe(INSTALL)
  expect((await readFile(join(ROOT, '.ci/run'), 'utf8')).split('\n')).toContain(TEST[1])
})

/** Creates a directory that has the checkout's programs, and in it a project that has installed the client. */
async function createHome() {
  const home = await mkdtemp(join(tmpdir(), 'readme smoke-'))
  onTestFinished(() => rm(home, { recursive: true, force: true }))
  await symlink(join(ROOT, 'node_modules'), join(home, 'node_modules'))
  const project = join(home, 'project')
  await mkdir(join(project, 'node_modules/@cluster'), { recursive: true })
  await symlink(join(ROOT, 'packages/rest-api'), join(project, 'node_modules/@cluster/rest-api'))
  return { home, project }
}

it('`pnpm start` runs three peers, which store files from the command line and from code', async () => {
  const { home, project } = await createHome()
  const offset = await reservePortOffset()
  const withOffset = (text: string) => text.replaceAll('127.0.0.1:9094', `127.0.0.1:${9094 + offset}`)
  const env = { ...environmentOf(home), IPFS_CLUSTER_HOST: withOffset('http://127.0.0.1:9094') }
  const [exportPath] = ADD_A_FILE.split('\n')
  const run = async (script: string) =>
    (await promisify(execFile)('sh', ['-ec', `${exportPath}\n${script}`], { cwd: home, env })).stdout

  // This runs the script as pnpm does. npx itself would write to its cache, and may ask the registry.
  const { scripts } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'))
  const start = `${exportPath}\nexec ${scripts[START.replace('npx pnpm ', '')]} --port-offset ${offset} --data "$HOME/data"`
  await using cluster = new Program('sh', ['-ec', start], { cwd: ROOT, env })
  await cluster.printed('Ctrl-C to stop')

  const [dashboard = ''] = /http:[^`]*\/ui\//.exec(withOffset(README)) ?? []
  expect(await (await fetch(dashboard)).text()).toMatch(/^<!doctype html>/i)

  const output = await run(ADD_A_FILE)
  expect(output.match(/: PINNED/g), output).toHaveLength(3)
  expect(output).toMatch(/\nhello, cluster\n$/)

  const peers = await run(inlineCommand('ipfs-cluster-ctl peers ls'))
  expect(peers.match(/Sees 2 other peers/g), peers).toHaveLength(3)

  await writeFile(join(project, 'example.mjs'), withOffset(IMPORT_EXAMPLE))
  const [cid, url = ''] = (await run('node project/example.mjs')).trim().split(' ')
  expect(await run(`ipfs-cluster-ctl cat ${cid}`)).toBe('hello, cluster\n')
  const { body, disposition } = await openLink(url)
  expect([`${body}`, disposition]).toEqual(['hello, cluster\n', expect.stringContaining('filename="hello.txt"')])

  expect(await cluster.end('SIGINT'), cluster.output).toBe(0)
})
