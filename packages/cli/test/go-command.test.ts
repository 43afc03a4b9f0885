import { Args, Flags } from '@oclif/core'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { FlagError, GoCommand, HelpRequested, runCommand } from '../src/index.ts'

/** A command that returns its parsed flags and arguments. */
class Probe extends GoCommand {
  static override baseFlags = {
    host: Flags.string({ char: 'l', default: 'here', env: 'PROBE_HOST' }),
    https: Flags.boolean({ char: 's' }),
  }
  static override args = { first: Args.string(), second: Args.string() }
  static override flags = {
    'replication-min': Flags.integer({ aliases: ['rmin'], default: 0 }),
    chunker: Flags.string({ char: 's', default: '' }),
    metadata: Flags.string({ multiple: true }),
    wait: Flags.boolean({ char: 'w' }),
    limit: Flags.integer(),
  }

  async run() {
    const { flags, args, argv } = await this.parse(Probe)
    return { ...flags, args, argv }
  }
}

const DEFAULTS = { host: 'here', https: false, 'replication-min': 0, chunker: '', metadata: [], wait: false }
const program = { name: 'probe', version: '1.2.3', oclif: { bin: 'probe' } }
const run = (line: string) => runCommand(Probe, line === '' ? [] : line.split(' '), program)

afterEach(() => {
  vi.unstubAllEnvs()
})

describe('the arguments of a command', () => {
  it.each([
    ['', {}, []],
    ['a b', {}, ['a', 'b']],
    ['-rmin 2 a', { 'replication-min': 2 }, ['a']],
    ['a --rmin=-1 b', { 'replication-min': -1 }, ['a', 'b']],
    ['--replication-min -1 a', { 'replication-min': -1 }, ['a']],
    ['--metadata a=b CID', { metadata: ['a=b'] }, ['CID']],
    ['--metadata a=b --metadata c=d=e CID', { metadata: ['a=b', 'c=d=e'] }, ['CID']],
    ['-l x -host=y', { host: 'y' }, []],
    ['-w=false --wait=true', { wait: true }, []],
    ['-w -w=F', { wait: false }, []],
    ['-s size-1 --https', { chunker: 'size-1', https: true }, []],
    ['--chunker -w a', { chunker: '-w' }, ['a']],
    ['--chunker=--wait', { chunker: '--wait' }, []],
    ['--chunker --help -- -h', { chunker: '--help' }, ['-h']],
    ['--metadata -s=1', { metadata: ['-s=1'] }, []],
    ['b -w a b', { wait: true }, ['b', 'a', 'b']],
    ['a - -- -w --help', {}, ['a', '-', '-w', '--help']],
  ])('%s is parsed as in Go', async (line, flags, argv) => {
    const [first, second] = argv
    expect(await run(line)).toEqual({ ...DEFAULTS, limit: undefined, ...flags, args: { first, second }, argv })
  })

  it.each([
    ['--nosuch', 'flag provided but not defined: -nosuch'],
    ['-nosuch=1', 'flag provided but not defined: -nosuch'],
    ['a -rmin', 'flag needs an argument: -rmin'],
    ['-rmin x', 'invalid value "x" for flag -rmin: parse error'],
    ['--replication-min=', 'invalid value "" for flag -replication-min: parse error'],
    ['-w=perhaps', 'invalid boolean value "perhaps" for -w: parse error'],
  ])("%s is rejected with Go's message", async (line, text) => {
    await expect(run(line)).rejects.toThrow(new FlagError(text))
  })

  it.each(['-h', '--help', 'a -help --nosuch'])('%s asks for help', async (line) => {
    await expect(run(line)).rejects.toThrow(HelpRequested)
  })

  it('fall back on environment variables', async () => {
    vi.stubEnv('PROBE_HOST', 'there')
    expect(await run('')).toMatchObject({ host: 'there' })
    expect(await run('-l=')).toMatchObject({ host: '' })
    vi.stubEnv('PROBE_HOST', '')
    expect(await run('')).toMatchObject({ host: 'here' })
  })
})

describe("oclif's declarations", () => {
  class Declared extends GoCommand {
    static override strict = true
    static override args = { count: Args.integer({ default: 3 }) }
    static override flags = {
      name: Flags.string({ required: true }),
      mode: Flags.string({ options: ['a', 'b'], default: async () => 'b' }),
      tags: Flags.string({ multiple: true, delimiter: ',' }),
      size: Flags.integer({ max: 9 }),
      dry: Flags.boolean({ env: 'PROBE_DRY' }),
      wet: Flags.boolean({ exclusive: ['size'] }),
      color: Flags.boolean({ allowNo: true, default: true }),
    }

    async run() {
      const { flags, args } = await this.parse(Declared)
      return { ...flags, ...args }
    }
  }
  const run = (line: string) => runCommand(Declared, line.split(' '), program)

  it.each([
    ['-name x', { name: 'x', mode: 'b', count: 3, dry: true, wet: false, color: true }],
    ['-name x 7 -tags -a,b -tags c', { count: 7, tags: ['-a', 'b', 'c'] }],
    ['-name x -no-color -dry=false', { color: false, dry: false }],
  ])('give values for %s', async (line, values) => {
    vi.stubEnv('PROBE_DRY', 'true')
    expect(await run(line)).toMatchObject(values)
  })

  it.each([
    ['-dry', 'Missing required flag name'],
    ['-name x -mode c', 'Expected --mode=c to be one of: a, b'],
    ['-name x -wet -size 1', 'cannot also be provided when using --wet'],
    ['-name x -size 10', 'invalid value "10" for flag -size: Expected an integer less than or equal to 9'],
    ['-name x 1 2', 'Unexpected argument: 2'],
  ])('reject %s', async (line, text) => {
    await expect(run(line)).rejects.toMatchObject({ name: 'FlagError', message: expect.stringContaining(text) })
  })

  it('keep the exit code of a failure that is printed as JSON', async () => {
    class Json extends Declared {
      static override enableJsonFlag = true
      protected override logJson(): void {}
    }
    await expect(runCommand(Json, ['--json'], program)).rejects.toMatchObject({ name: 'PluginExit', exitCode: 1 })
  })
})
