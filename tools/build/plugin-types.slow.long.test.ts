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
  writeFileSync(join(place, 'right.ts'), plugin('number | undefined'))
  writeFileSync(join(place, 'wrong.ts'), plugin('string'))
  const flags = [
    '--noEmit',
    '--singleThreaded',
    '--strict',
    '--module',
    'node16',
    '--target',
    'es2022',
    '--types',
    'node',
  ]
  const tsc = join(ROOT, 'node_modules/.bin/tsc')
  const { stdout } = spawnSync(tsc, [...flags, 'right.ts', 'wrong.ts'], { cwd: place, encoding: 'utf8' })
  expect(stdout.match(/^\S.*/gm)).toEqual([expect.stringMatching(/^wrong\.ts/)])
  expect(stdout).toContain("Type 'number | undefined' is not assignable to type 'string'")
})
