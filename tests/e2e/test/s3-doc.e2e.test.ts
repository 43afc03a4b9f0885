import { mkdir, readFile, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { commandsIn, pageText } from '../src/pages.ts'
import { freePorts } from '../src/ports.ts'
import { NO_METADATA_SERVICE, needsPrograms } from '../src/s3-clients.ts'
import { keyIn } from '../src/s3-cluster.ts'
import { blocksIn, inTerminal } from '../src/terminal.ts'

it('the guide turns S3 on, and its commands store and restore files', needsPrograms('restic', 'rclone'), async () => {
  await using cluster = await TestCluster.create()
  const { folder: home } = cluster
  const peer = await cluster.addPeer()
  const [port] = await freePorts(1)
  const page = (await pageText('s3')).replaceAll('http://127.0.0.1:9094', peer.restUrl).replaceAll('9099', String(port))
  const { restapi, s3 } = JSON.parse(blocksIn(page, 'json')[0] ?? '').api
  await peer.configure({ 'api.restapi.basic_auth_credentials': restapi.basic_auth_credentials, 'api.s3': s3 })
  await cluster.startFixed()
  for (const path of ['Photos/cat.jpg', 'Documents/diary']) {
    await mkdir(join(home, path, '..'))
    await writeFile(join(home, path), `the content of ${path}`)
  }
  await writeFile(join(home, 'upload.mjs'), blocksIn(page, 'js')[0] ?? '')
  await symlink(join(import.meta.dirname, '../node_modules'), join(home, 'node_modules'))

  const exports = [NO_METADATA_SERVICE]
  const run = async (...commands: string[]) => {
    const { code, stdout, stderr } = await inTerminal(home, [...exports, ...commands])
    expect(code, `${commands.join('\n')}\n${stdout}${stderr}`).toBe(0)
    exports.push(...commands.filter((command) => command.startsWith('export ')))
    return stdout
  }
  const follow = (heading: string) =>
    run(...commandsIn(page.split(/^## /m).find((section) => section.startsWith(heading)) ?? ''))

  await follow('Turn it on')
  keyIn(await readFile(join(home, 's3.env'), 'utf8'))
  expect((await stat(join(home, 's3.env'))).mode & 0o077).toBe(0)
  await follow('rclone')
  expect(await run('rclone cat cluster:photos/cat.jpg')).toBe('the content of Photos/cat.jpg')
  await follow('restic')
  await run('diff -r Documents restored')
  const [cid = '', url = ''] = (await run('node upload.mjs')).split('\n')
  expect(await (await fetch(url)).text()).toBe('the content of Photos/cat.jpg')
  expect(await run(`ipfs-cluster-ctl cat ${cid}`)).toBe('the content of Photos/cat.jpg')
})
