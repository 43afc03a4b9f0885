import { describe, expect, it } from 'vitest'
import { dispatch, Flags, GoCommand, HelpRequested, type Program, programHelp, readProgramLine } from '../src/index.ts'

abstract class Base extends GoCommand {
  static override baseFlags = { host: Flags.string() }

  async run(): Promise<object> {
    const { flags } = await this.parse()
    return { id: this.id, ...flags }
  }
}

class Health extends Base {
  static override summary = 'Gives a verdict'
  static override description = 'In one line.'
  static override flags = { brief: Flags.boolean({ description: 'say less' }) }
}

class Graph extends Base {
  static override summary = 'Draws a graph'
}

const program: Program = {
  name: 'tool',
  title: '',
  version: '1.0.0',
  about: '',
  topics: { health: 'All about health' },
  commands: { 'health:graph': Graph, health: Health },
  globals: Base.baseFlags,
}

async function run(line: string): Promise<unknown> {
  const { asked } = await readProgramLine(line.split(' '), program, async () => program)
  if (asked.type !== 'command') return programHelp(program, asked.type === 'help' ? asked.topic : undefined)
  return dispatch(program, asked.id, asked.words).catch((err: unknown) => {
    if (err instanceof HelpRequested) return programHelp(program, asked.id)
    throw err
  })
}

describe('a topic that is a command too', () => {
  it.each([
    ['health', { id: 'health', brief: false }],
    ['health --host graph', { id: 'health', host: 'graph', brief: false }],
    ['--host a health --brief', { id: 'health', host: 'a', brief: true }],
    ['health graph', { id: 'health:graph' }],
    ['health --host a graph', { id: 'health:graph', host: 'a' }],
  ])('runs %s', async (line, expected) => {
    expect(await run(line)).toEqual(expected)
  })

  it.each(['health grpah', 'health --host a grpah', 'health -- grpah'])(
    'refuses %s with a suggestion',
    async (line) => {
      await expect(run(line)).rejects.toThrow('unknown command "health grpah": did you mean "health graph"?')
    },
  )

  it.each(['health --help', 'health help', 'help health'])('shows its flags and subcommands for %s', async (line) => {
    expect(await run(line)).toBe(`NAME:
   tool health - Gives a verdict

USAGE:
   tool health [command] [command options]

DESCRIPTION:
In one line.

COMMANDS:
   graph  Draws a graph

OPTIONS:
   --brief     say less
   --help, -h  show help
`)
  })

  it('is listed once, as the topic', async () => {
    expect(String(await run('help')).match(/^ +health .*/gm)).toEqual(['   health   All about health'])
  })
})
