import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { closestMatch, helpText, type ProgramHelp } from '../src/index.ts'

const program: ProgramHelp = {
  name: 'probe',
  title: 'tries things',
  version: '1.2.3',
  about: 'All about it.',
  topics: { pin: 'About pins' },
  commands: {
    id: { summary: 'Shows the id' },
    'pin:add': {
      summary: 'Adds a pin',
      description: '\nIt adds a pin.',
      argsUsage: '<CID>',
      flags: {
        rmin: { type: 'option', aliases: ['rm'], char: 'r', default: 0, description: 'copies' },
        mode: { type: 'option', default: 'recursive', description: `how: ${'word '.repeat(40).trim()}` },
        secret: { type: 'boolean', hidden: true },
      },
    },
    'pin:ls': { summary: 'Lists pins', args: { cid: {} } },
    secret: { summary: 'Nobody sees it', hidden: true },
  },
  globals: { host: { type: 'option', char: 'l', env: 'HOST', default: 'here', description: 'where' } },
}

describe('help', () => {
  it("for the program has Go's headings", () => {
    expect(helpText(program, undefined)).toBe(`NAME:
   probe - tries things

USAGE:
   probe [global options] command [command options] [arguments...]

VERSION:
   1.2.3

DESCRIPTION:
All about it.

COMMANDS:
   id       Shows the id
   pin      About pins
   help, h  Shows a list of commands or help for one command

GLOBAL OPTIONS:
   --host value, -l value  where (default: "here") [$HOST]
   --help, -h              show help
   --version, -v           print the version
`)
  })

  it('for a topic lists its commands', () => {
    expect(helpText(program, 'pin')).toBe(`NAME:
   probe pin - About pins

USAGE:
   probe pin command [command options] [arguments...]

COMMANDS:
   add  Adds a pin
   ls   Lists pins

OPTIONS:
   --help, -h  show help
`)
  })

  it('for a command lists its flags within 120 columns', () => {
    const text = helpText(program, 'pin:add')
    expect(text).toContain('   probe pin add [command options] <CID>\n')
    expect(text).toContain('DESCRIPTION:\nIt adds a pin.\n')
    expect(text).toContain('   --rmin value, -r value, --rm value  copies (default: 0)\n')
    expect(text).toContain('(default: "recursive")')
    expect(text).not.toContain('secret')
    expect(Math.max(...text.split('\n').map((line) => line.length))).toBeLessThanOrEqual(120)
    expect(helpText(program, 'pin:ls')).toContain('   probe pin ls [command options] [cid]\n')
  })
})

describe('help with groups', () => {
  it('lists the commands under their headings, and the others as those of plugins', () => {
    const groups = { Pins: ['pin', 'secret'], Empty: ['absent'], Other: ['help'] }
    expect(helpText({ ...program, groups }, undefined)).toContain(`COMMANDS:
   Pins:
     pin      About pins

   Other:
     help, h  Shows a list of commands or help for one command

   From plugins:
     id       Shows the id

GLOBAL OPTIONS:`)
  })
})

describe('help in a narrow terminal', () => {
  const helpOf = (description: string, width: number) =>
    helpText({ ...program, commands: { one: { description } } }, 'one', width).split(/DESCRIPTION:\n|\n\nOPTIONS:/)[1]

  it('wraps paragraphs and lists, but no examples', () => {
    const examples = `$ probe pin add --rmin 2 --mode direct \\
--name a-long-name --host somewhere CID
bash:  source <(probe completion bash)
    an indented example that is long`
    const description = `It adds a pin to the cluster and then
waits.
- an item that is too long for
  one line
  term   with a definition that
         goes on

Short
lines stay.
${examples}`
    expect(helpOf(description, 24)).toBe(`It adds a pin to the
cluster and then waits.
- an item that is too
  long for one line
  term   with a
         definition that
         goes on

Short
lines stay.
${examples}`)
  })

  it('puts the descriptions of flags below their names', () => {
    expect(helpText(program, 'pin:add', 50)).toContain('-r value, --rm value\n       copies (default: 0)\n')
  })

  it('keeps every word, and only examples are wider than the terminal', async () => {
    const line = fc.array(fc.stringMatching(/^[a-z]{1,12}$/), { maxLength: 20 }).map((words) => words.join(' '))
    const lines = fc.array(fc.tuple(fc.constantFrom('', '- ', '$ ', '  term  x '), line).map((parts) => parts.join('')))
    await fc.assert(
      fc.property(lines, fc.integer({ min: 24, max: 110 }), (description, width) => {
        const commands = { 'pin:add': { ...program.commands['pin:add'], description: `a\n${description.join('\n')}` } }
        for (const topic of [undefined, 'pin', 'pin:add']) {
          const at = (columns: number) => helpText({ ...program, commands }, topic, columns)
          expect(at(width).split(/\s+/)).toEqual(at(1000).split(/\s+/))
          const wide = at(width)
            .split('\n')
            .filter((each) => each.length > width && !each.startsWith('$ '))
          expect(wide).toEqual([])
        }
      }),
    )
  })
})

describe('the closest match', () => {
  it.each([
    ['pining', 'pinning'],
    ['PINNED', 'pinned'],
    ['unpined', 'unpinned'],
    ['zzz', undefined],
  ])('for %s is %s', (word, name) => {
    expect(closestMatch(word, ['pinned', 'pinning', 'unpinned'])).toBe(name)
  })
})
