import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { main } from '../src/program.ts'

const COMMAND = `
import { BaseCommand, UsageError } from '@cluster/service/plugin'
export class Where extends BaseCommand {
  static summary = 'Print the folder'
  async run() {
    const { flags } = await this.parse(Where)
    if (flags.force) throw new UsageError('not by force')
    process.stdout.write(this.session(flags).folder + '\\n')
  }
}`

it('a plugin shares the configuration directory and error handling of the program', async () => {
  const data = mkdtempSync(join(tmpdir(), 'service-plugins-'))
  const commands = join(data, 'node_modules/where/commands/state')
  mkdirSync(commands, { recursive: true })
  writeFileSync(join(data, 'package.json'), '{"dependencies":{"where":"1.0.0"}}')
  writeFileSync(
    join(commands, '../../package.json'),
    '{"name":"where","version":"1.0.0","type":"module","oclif":{"commands":"./commands"}}',
  )
  writeFileSync(join(commands, 'where.js'), COMMAND)
  vi.stubEnv('IPFS_CLUSTER_SERVICE_DATA_DIR', data)
  let written = ''
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((chunk) => {
      written += chunk
      return true
    }),
  )
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
    vi.unstubAllEnvs()
    rmSync(data, { recursive: true })
  })
  const run = async (...words: string[]) => {
    written = ''
    return [await main(words), written]
  }
  expect(await run('-c', '/some/place', 'state', 'where')).toEqual([0, '/some/place\n'])
  expect(await run('state', 'where', '-f')).toEqual([2, 'not by force\n'])
  expect((await run('state', '--help'))[1]).toMatch(/where +Print the folder/)
  expect((await run('completion', 'zsh'))[1]).toContain("'where:Print the folder'")
  expect(await run('completion', 'csh')).toEqual([2, 'specify a shell: bash, zsh, fish\n'])
  expect((await run('state', 'nowhere'))[0]).toBe(2)
})
