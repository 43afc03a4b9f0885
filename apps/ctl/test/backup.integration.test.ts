import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { RestoredPin } from '@cluster/interface'
import { withTrailer } from '@cluster/runtime/backup'
import { expect, it, onTestFinished } from 'vitest'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const LINE = `{"cid":"${A}","name":"a"}\n`

async function clusterWithBackups() {
  const folder = mkdtempSync(join(tmpdir(), 'backup-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const { api, host } = await startCluster()
  const got = { text: '', options: {} }
  Object.assign(api, {
    backup: () =>
      withTrailer(
        (async function* () {
          yield LINE
        })(),
        { cluster: 'c', index: 7, time: '2026-12-20T10:00:00.000Z' },
      ),
    async *restore(backup: AsyncIterable<Uint8Array>, { isDryRun, removesOthers }: Record<string, unknown>) {
      got.options = { isDryRun, removesOthers }
      got.text = Buffer.concat(await Array.fromAsync(backup)).toString()
      const pin = { cid: A, name: 'a', what: '', error: '' }
      yield [
        { ...pin, change: 'add' },
        { ...pin, change: 'change', what: 'name', error: isDryRun ? '' : 'no' },
        { ...pin, change: 'keep' },
      ] satisfies RestoredPin[]
    },
  })
  return {
    api,
    got,
    folder,
    file: join(folder, 'pins'),
    run: (...words: string[]) => runProgram(['-l', host, ...words]),
  }
}

it('backup writes a complete file or none, and restore sends it to the cluster', async () => {
  const { api, got, folder, file, run } = await clusterWithBackups()
  expect(await run('backup', file)).toMatchObject({ code: 0, stdout: `1 pin as of log entry 7: ${file}\n` })
  const text = readFileSync(file, 'utf8')
  expect(text.startsWith(LINE)).toBe(true)

  const planned = await run('restore', '--dry-run', file)
  expect(planned).toMatchObject({ code: 0 })
  expect(planned.stdout.split('\n')).toEqual([
    `add    ${A} | a`,
    `change ${A} | a (name)`,
    `keep   ${A} | a`,
    '1 pin in the backup of 2026-12-20T10:00:00.000Z: 1 to be added, 1 to be changed, 0 to be removed, 1 kept (not in the backup, or changed since)',
    '',
  ])
  expect(got).toEqual({ text, options: { isDryRun: true, removesOthers: false } })

  const restored = await run('restore', '--remove', file)
  expect(restored.code).toBe(1)
  expect(restored.stdout).toContain(`change ${A} | a (name): ERROR: no\n`)
  expect(restored.stdout).toContain(
    ': 1 added, 0 changed, 0 removed, 1 kept (not in the backup, or changed since), 1 failed\n',
  )
  expect(got.options).toEqual({ isDryRun: false, removesOthers: true })

  Object.assign(api, {
    async *backup() {
      yield LINE
      throw new Error('the peer has stopped')
    },
  })
  const failed = join(folder, 'failed')
  expect((await run('backup', failed)).code).not.toBe(0)
  expect(existsSync(failed)).toBe(false)
  expect(readdirSync(folder)).toEqual(['pins'])
})

it('restore never sends an incomplete backup to the cluster', async () => {
  const { got, file, run } = await clusterWithBackups()
  writeFileSync(file, LINE)
  const { code, stderr } = await run('restore', file)
  expect(code).toBe(1)
  expect(stderr).toBe(
    `error reading the backup: ${file} is not an intact backup: the last line, which holds the checksum, is missing, or the file is compressed or not UTF-8\n`,
  )
  expect(got.text).toBe('')
  expect((await run('pin', 'import', file)).stdout).toMatch(/^1 read: 1 pinned/m)
})

it('backup through a Go peer says to use another peer, and writes nothing', async () => {
  const { folder, file } = await clusterWithBackups()
  await using go = createServer((_, res) => res.writeHead(404).end('{"code":404,"message":"not found"}'))
  await once(go.listen(0, '127.0.0.1'), 'listening')
  const host = `http://127.0.0.1:${(go.address() as AddressInfo).port}`
  const advice = expect.stringMatching(/cannot create backups: it is a Go peer .* --host/)
  expect(await runProgram(['-l', host, 'backup', file])).toMatchObject({ code: 2, stdout: advice })
  expect(readdirSync(folder)).toEqual([])
  expect(await runProgram(['-l', host, 'backup', '-'])).toMatchObject({ code: 2, stdout: '', stderr: advice })
})

it('restore --merge lists conflicts and revocations, and cannot be combined with --remove', async () => {
  const { api, file, run } = await clusterWithBackups()
  await run('backup', file)
  Object.assign(api, {
    async *restore(backup: AsyncIterable<Uint8Array>, { merges }: Record<string, unknown>) {
      await Array.fromAsync(backup)
      expect(merges).toBe(true)
      yield [
        { cid: '', name: 'bob', change: 'change', what: 'account, suspended', error: '' },
        { cid: A, name: 'a', change: 'keep', what: 'expiry', error: '' },
      ] satisfies RestoredPin[]
    },
  })
  expect((await run('restore', '--merge', file)).stdout.split('\n')).toEqual([
    'change account bob (suspended)',
    `keep   ${A} | a (expiry)`,
    '1 pin in the backup of 2026-12-20T10:00:00.000Z: 0 added, 1 skipped (different or removed in the cluster)',
    'Accounts: 1 changed',
    '',
  ])
  expect(await run('restore', '--merge', '--remove', file)).toMatchObject({ code: 1, stdout: '' })
})
