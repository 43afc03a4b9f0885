import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { openLink } from '../src/gateway.ts'
import {
  ADD_A_FILE,
  BACK_UP,
  createReader,
  IMPORT_EXAMPLE,
  INSTALL,
  inlineCommand,
  README,
  ROOT,
  START,
  TEST,
} from '../src/readme.ts'

/*
 * Follows the README with the built programs of this checkout. `readme.e2e.test.ts` runs the install, and the commands
 * for three machines and for S3.
 */

it('the README has no other code than what the tests and CI run', async () => {
  expect(README.match(/^```\w+/gm)).toEqual(['```sh', '```sh', '```sh', '```sh', '```sh', '```js', '```sh'])
  expect(TEST[0]).toBe(INSTALL)
  expect((await readFile(join(ROOT, '.ci/run'), 'utf8')).split('\n')).toContain(TEST[1])
})

it('`pnpm start` runs three peers, which store files and backups from the command line and from code', async () => {
  const { home, withOffset, run, start } = await createReader()
  await using cluster = start(START)
  await cluster.printed('Ctrl-C to stop')

  const [dashboard = ''] = /http:[^`]*\/ui\//.exec(withOffset(README)) ?? []
  expect(await (await fetch(dashboard)).text()).toMatch(/^<!doctype html>/i)

  const output = await run(ADD_A_FILE)
  expect(output.match(/: PINNED/g), output).toHaveLength(3)
  expect(output).toMatch(/\nhello, cluster\n$/)

  const gets = (await run(BACK_UP)).match(/(?<=ipfs-cluster-ctl get )\S+/g) ?? []
  expect(await run(`ipfs-cluster-ctl cat ${gets.join(' ')} | sort`)).toBe('first draft\nsecond draft\n')
  expect(await run('cat restored/plan.txt')).toBe('second draft\n')

  const peers = await run(inlineCommand('ipfs-cluster-ctl peers ls'))
  expect(peers.match(/Sees 2 other peers/g), peers).toHaveLength(3)

  const project = join(home, 'project')
  await mkdir(join(project, 'node_modules/@cluster'), { recursive: true })
  await symlink(join(ROOT, 'packages/rest-api'), join(project, 'node_modules/@cluster/rest-api'))
  await writeFile(join(project, 'example.mjs'), withOffset(IMPORT_EXAMPLE))
  const [cid, url = ''] = (await run('node project/example.mjs')).trim().split(' ')
  expect(await run(`ipfs-cluster-ctl cat ${cid}`)).toBe('hello, cluster\n')
  const { body, disposition } = await openLink(url)
  expect([`${body}`, disposition]).toEqual(['hello, cluster\n', expect.stringContaining('filename="hello.txt"')])

  expect(await cluster.end('SIGINT'), cluster.output).toBe(0)
})
