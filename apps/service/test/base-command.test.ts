import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { main } from '../src/program.ts'
import { temporaryFolder } from './folder.ts'

it('--config rejects the path of service.json, whether or not the file exists', async () => {
  const folder = temporaryFolder()
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const refusal = async (path: string) => {
    stderr.mockClear()
    expect(await main(['--config', path, 'status'])).toBe(2)
    return String(stderr.mock.calls.at(-1)?.[0])
  }
  const file = join(folder, 'service.json')
  expect(await refusal(file)).toContain(`Fix: use --config ${folder}`)
  writeFileSync(file, '{}')
  expect(await refusal(file)).toContain('must be a directory, not a file')
  const odd = join(temporaryFolder(), 'service.json')
  mkdirSync(odd)
  expect(await main(['--config', odd, 'status'])).toBe(1)
  stderr.mockRestore()
})

it('status in a directory without a peer names --config, before init would make a second peer', async () => {
  vi.stubEnv('IPFS_CLUSTER_PATH', temporaryFolder())
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => {
    stderr.mockRestore()
    vi.unstubAllEnvs()
  })
  expect(await main(['status'])).not.toBe(0)
  expect(stderr.mock.calls.join()).toMatch(/--config.*init/s)
})
