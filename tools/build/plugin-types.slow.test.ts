import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const ROOT = join(import.meta.dirname, '../..')

const plugin = (within: string) => `
import { BaseCommand, ClientError, Flags, PinType, ROUTES, parseGoDuration } from '@cluster/ctl/plugin'

export default class Expiring extends BaseCommand {
  static override flags = { within: Flags.string({ default: '24h' }) }

  async run(): Promise<void> {
    const { flags } = await this.parse(Expiring)
    const within: ${within} = parseGoDuration(flags.within)
    if (within === undefined) throw new ClientError('parsing within', flags.within)
    const { client, out } = await this.session(flags)
    for await (const pin of client.allocations(PinType.all))
      await out.item(pin, ROUTES.allocation.answer.codec, ({ cid, name }) => cid + name)
  }
}
`

it('a TypeScript plugin is type-checked against the types shipped with the program', () => {
  const place = mkdtempSync(join(tmpdir(), 'plugin-types-'))
  onTestFinished(() => rmSync(place, { recursive: true }))
  const put = (name: string, from: string) => {
    const folder = join(place, 'node_modules', name)
    mkdirSync(dirname(folder), { recursive: true })
    symlinkSync(realpathSync(join(ROOT, from)), folder)
  }
  // Use the oclif version of generated plugins, not the program's.
  put('@oclif/core', 'packages/testkit/node_modules/oclif-core-4')
  put('@types/node', 'node_modules/@types/node')
  const installed = join(place, 'node_modules/@cluster/ctl')
  mkdirSync(installed, { recursive: true })
  cpSync(join(ROOT, 'apps/ctl/package.json'), join(installed, 'package.json'))
  const types = join(installed, 'dist/plugin.d.ts')
  execFileSync(process.execPath, [join(import.meta.dirname, 'plugin-types.ts'), types], { cwd: join(ROOT, 'apps/ctl') })

  writeFileSync(join(place, 'package.json'), '{"type":"module"}')
  const checked = (source: string) => {
    writeFileSync(join(place, 'plugin.ts'), source)
    const words = ['--noEmit', '--strict', '--module', 'node16', '--target', 'es2022', '--types', 'node', 'plugin.ts']
    return spawnSync(join(ROOT, 'node_modules/.bin/tsc'), words, { cwd: place, encoding: 'utf8' }).stdout
  }
  expect(checked(plugin('number | undefined'))).toBe('')
  expect(checked(plugin('string'))).toContain("Type 'number | undefined' is not assignable to type 'string'")
})
