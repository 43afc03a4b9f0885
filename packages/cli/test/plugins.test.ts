import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir, userInfo } from 'node:os'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  dispatch,
  Flags,
  GoCommand,
  HelpRequested,
  homeFolder,
  type PluginHost,
  type Program,
  pluginCommands,
  pluginFolder,
  programHelp,
  readProgramLine,
  runCommand,
  UnknownCommand,
  withPlugins,
} from '../src/index.ts'
import { withRollback } from '../src/rollback.ts'

class Own extends GoCommand {
  static override summary = 'of the program'
  async run(): Promise<string> {
    await this.parse(Own)
    return 'own'
  }
}

const program: Program = {
  name: 'tool',
  title: '',
  version: '1.0.0',
  about: '',
  topics: {},
  commands: { 'pin:add': Own },
  globals: { loud: { type: 'boolean', char: 'l' } },
}
const pjson = { name: 'tool', version: '1.0.0', oclif: { bin: 'tool' } }

/** Creates a plugin directory with the layout that npm uses, and writes the given files into each package. */
const hostWith = (packages: Readonly<Record<string, Readonly<Record<string, string>>>>): PluginHost => {
  const folder = mkdtempSync(join(tmpdir(), 'plugins-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const dependencies = Object.fromEntries(Object.keys(packages).map((name) => [name, '1.0.0']))
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies }))
  for (const [name, files] of Object.entries(packages)) {
    for (const [path, text] of Object.entries(files)) {
      const file = join(folder, 'node_modules', name, path)
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(
        file,
        path === 'package.json' ? JSON.stringify({ name, version: '1.0.0', ...JSON.parse(text) }) : text,
      )
    }
  }
  return { folder, api: { name: '@tool/plugin', exports: { Base: GoCommand, Flags } } }
}

const command = (text: string) => `
import { Base, Flags } from '@tool/plugin'
export default class extends Base {
  static summary = 'of a plugin'
  static flags = { name: Flags.string({ default: 'x' }) }
  async run() { const { flags } = await this.parse(this.constructor); return '${text} ' + flags.name }
}`

/** A standard oclif plugin that knows nothing about the program. */
const plainHost = (): PluginHost => {
  const oclif = pathToFileURL(createRequire(import.meta.url).resolve('@oclif/core')).href
  const hook = (text: string) => `export default async (options) => { globalThis.seenByHooks?.push(${text}) }`
  return hostWith({
    '@scope/plain': {
      'package.json': JSON.stringify({
        type: 'module',
        oclif: {
          commands: { strategy: 'explicit', target: './all.js', identifier: 'ALL' },
          hooks: { init: './init.js', prerun: './prerun.js', postrun: ['./postrun.js'], finally: './finally.js' },
          topics: { two: { description: 'Words of <%= config.bin %>' } },
        },
      }),
      'all.js': `
import { Args, Command, Flags } from '${oclif}'
class Two extends Command {
  static strict = false
  async run() { const { argv } = await this.parse(Two); return 'two ' + argv.join() }
}
class Words extends Command {
  static description = 'Words of a plugin'
  static examples = ['<%= config.bin %> <%= command.id %> a -b']
  static args = { first: Args.string({ required: true }) }
  static flags = { b: Flags.boolean({ char: 'b' }) }
  async run() { const { args, flags } = await this.parse(Words); return { args, flags } }
}
class End extends Command { async run() { await this.parse(End); this.exit(7) } }
export const ALL = { two: Two, 'two:words': Words, 'two:end': End }`,
      'init.js': hook("'init ' + options.id"),
      'prerun.js': hook("'prerun ' + options.Command.id"),
      'postrun.js': hook("'postrun ' + options.result"),
      'finally.js': hook("'finally ' + options.id"),
    },
  })
}

const run = async (words: readonly string[], host: PluginHost) => {
  const warnings: string[] = []
  const read = await readProgramLine(words, program, () => withPlugins(program, host, (text) => warnings.push(text)))
  if (read.asked.type !== 'command')
    return { asked: read.asked, warnings, commands: Object.keys(read.program.commands) }
  const Class = read.program.commands[read.asked.id]
  if (Class === undefined) throw new Error('no such command')
  return { result: await runCommand(Class, read.asked.words, pjson, read.program), warnings }
}

describe('plugin commands', () => {
  it('are loaded from the files in a directory, and can import the API of the program', async () => {
    const host = hostWith({
      one: {
        'package.json': '{"version":"1.2.3","type":"module","oclif":{"commands":"./commands"}}',
        'commands/pin/find.js': command('found'),
        'commands/top/index.js': command('top'),
        'commands/top/index.d.ts': '',
      },
    })
    expect(await run(['pin', 'find', '--name=y'], host)).toEqual({ result: 'found y', warnings: [] })
    expect(await run(['top'], host)).toMatchObject({ result: 'top x' })
    expect(await run(['help'], host)).toMatchObject({ commands: ['pin:add', 'pin:find', 'top'] })
  })

  it('are loaded from an explicit table, without depending on the program', async () => {
    const result = await run(['two', 'words', 'a', '-b'], plainHost())
    expect(result).toMatchObject({ result: { args: { first: 'a' }, flags: { b: true } } })
    await expect(run(['two', 'words', '--help'], plainHost())).rejects.toThrow(HelpRequested)
  })

  it('resolve by longest match', async () => {
    expect(await run(['two', 'a'], plainHost())).toMatchObject({ result: 'two a' })
    expect(await run(['two', 'words', 'a'], plainHost())).toMatchObject({ result: { args: { first: 'a' } } })
  })

  it('can exit with their own code', async () => {
    await expect(run(['two', 'words'], plainHost())).rejects.toMatchObject({
      name: 'PluginExit',
      exitCode: 2,
      message: expect.stringContaining('Missing 1 required arg'),
    })
    await expect(run(['two', 'end'], plainHost())).rejects.toMatchObject({ exitCode: 7, message: '' })
  })

  it("use oclif's help, with the plugin's texts and topics", async () => {
    const whole = await withPlugins(program, plainHost(), () => {})
    expect(await programHelp(whole, 'two:words')).toContain('$ tool two words FIRST [-b]')
    expect(await programHelp(whole, 'two:words')).toContain('tool two words a -b')
    const all = await programHelp(whole, undefined)
    expect(all).toMatch(/two +Words of tool/)
  })

  it('run between the plugin hooks, as do built-in commands', async () => {
    const seen: string[] = []
    Reflect.set(globalThis, 'seenByHooks', seen)
    onTestFinished(() => void Reflect.deleteProperty(globalThis, 'seenByHooks'))
    await run(['pin', 'add'], plainHost())
    expect(seen).toEqual(['init pin:add', 'prerun pin:add', 'postrun own', 'finally pin:add'])
  })

  it('never override built-in commands', async () => {
    const host = hostWith({
      one: {
        'package.json': '{"type":"module","oclif":{"commands":"./commands"}}',
        'commands/pin/add.js': command('other'),
      },
    })
    expect(await run(['pin', 'add'], host)).toEqual({ result: 'own', warnings: [] })
    expect(await run(['nothing'], host).catch((err) => err)).toBeInstanceOf(UnknownCommand)
  })

  it.each([
    [
      'does not load',
      { 'package.json': '{"oclif":{"commands":"./c"}}', 'c/x.cjs': 'throw new Error("no luck")' },
      'no luck',
    ],
    [
      'has no command',
      { 'package.json': '{"oclif":{"commands":"./c"}}', 'c/x.cjs': 'exports.a = 1' },
      'command x not found',
    ],
    ['is not a plugin', { 'package.json': '{}' }, 'declares neither commands nor hooks'],
    ['is missing', {}, 'could not find package.json'],
  ])('are skipped with a warning if a plugin %s', async (_, files, why) => {
    const good = { 'package.json': '{"type":"module","oclif":{"commands":"./c"}}', 'c/good.js': command('good') }
    const host = hostWith({ bad: files, good })
    const { result, warnings } = await run(['good'], host)
    expect(result).toBe('good x')
    expect(warnings).toHaveLength(1)
    expect(warnings[0]).toMatch(/^the plugin bad cannot be loaded: /)
    expect(warnings[0]).toContain(why)
  })

  it('are skipped with a warning if the plugin list is truncated', async () => {
    const host = hostWith({})
    writeFileSync(join(host.folder, 'package.json'), '{"depend')
    const { commands, warnings } = await run(['help'], host)
    expect(commands).toEqual(['pin:add'])
    expect(warnings).toEqual([expect.stringContaining(`${join(host.folder, 'package.json')}: `)])
  })

  it('are not loaded if no plugin is installed', async () => {
    const host = { ...hostWith({}), folder: '/nonexistent' }
    await expect(run(['pin', 'find'], host)).rejects.toThrow(UnknownCommand)
  })
})

it('a hook handles an unknown command, and can run a built-in one', async () => {
  const host = hostWith({
    one: {
      'package.json': '{"type":"module","oclif":{"hooks":{"command_not_found":"./hook.js"}}}',
      'hook.js': "export default async ({ id, argv, config }) => [id, ...argv, await config.runCommand('pin:add')]",
    },
  })
  const read = await readProgramLine(['pin', 'typo', '-x'], program, () => withPlugins(program, host, expect.fail))
  if (read.asked.type !== 'command') expect.unreachable()
  expect(await dispatch(read.program, read.asked.id, read.asked.words)).toEqual(['pin:typo', '-x', 'own'])
})

it('installing a plugin without npm fails with a clear error', async () => {
  const host = hostWith({})
  // The stubs also undo what the installation sets.
  for (const name of ['PATH', 'TOOL_DATA_DIR', 'npm_config_legacy_peer_deps', 'npm_config_install_links'])
    vi.stubEnv(name, '/nonexistent')
  onTestFinished(() => void vi.unstubAllEnvs())
  const install = pluginCommands(() => host, {})['plugins:install']
  await expect(runCommand(install, [host.folder], pjson)).rejects.toThrow('not found: npm. Fix: install npm')
})

describe('a change of the plugins', () => {
  const interrupted = (pid: string) => {
    const { folder } = hostWith({})
    mkdirSync(join(folder, '.change/backup'), { recursive: true })
    writeFileSync(join(folder, '.change/backup/package.json'), 'before')
    writeFileSync(join(folder, '.change/pid'), pid)
    return folder
  }

  it('is undone by the next one if it was killed', async () => {
    const folder = interrupted(String(2 ** 30))
    await withRollback(folder, async () => {})
    expect(readFileSync(join(folder, 'package.json'), 'utf8')).toBe('before')
  })

  it('is refused while another one runs', async () => {
    const change = withRollback(interrupted(String(process.ppid)), async () => {})
    await expect(change).rejects.toThrow(`process ${process.ppid} is changing the plugins`)
  })
})

it('an empty HOME counts as unset, not as the working directory', () => {
  vi.stubEnv('HOME', '')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(pluginFolder('my-tool', process.env)).toBe(join(userInfo().homedir, '.local/share/my-tool'))
  expect(homeFolder({ HOME: '/h' })).toBe('/h')
})

it('the plugin directory follows the environment', () => {
  expect(pluginFolder('my-tool', { HOME: '/h' })).toBe('/h/.local/share/my-tool')
  expect(pluginFolder('my-tool', { HOME: '/h', XDG_DATA_HOME: '/x' })).toBe('/x/my-tool')
  expect(pluginFolder('my-tool', { MY_TOOL_DATA_DIR: '/d' })).toBe('/d')
})
