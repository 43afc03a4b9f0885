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
