import { describe, expect, it } from 'vitest'
import { readCommandLine } from '../src/index.ts'

const grammar = {
  globals: {
    config: { type: 'option', char: 'c' },
    loglevel: { type: 'option', char: 'l' },
    debug: { type: 'boolean', char: 'd' },
    force: { type: 'boolean', char: 'f' },
  },
  commands: ['init', 'daemon', 'version', 'state:export', 'state:import', 'peers:ls', 'peers:rm'],
} as const
const words = (line: string) => (line === '' ? [] : line.split(' '))
const read = (line: string) => readCommandLine(words(line), grammar)

describe('a command line', () => {
  it.each([
    ['version', 'version', ''],
    ['-c /a init', 'init', '--config=/a'],
    ['--config=/a -d daemon --bootstrap x', 'daemon', '--config=/a --debug --bootstrap x'],
    ['-config /a daemon -bootstrap=x', 'daemon', '--config=/a -bootstrap=x'],
    ['-c -d daemon', 'daemon', '--config=-d'],
    ['state export -f -x', 'state:export', '-f -x'],
    ['state -d export', 'state:export', '--debug'],
    ['-f=0 daemon --help', 'daemon', '--force=false --help'],
    ['-- init', 'init', ''],
    ['init -- -x', 'init', '-- -x'],
    ['init version', 'init', 'version'],
    ['init -v', 'init', '-v'],
  ])('%s resolves to a command', (line, id, rest) => {
    expect(read(line)).toEqual({ type: 'command', id, words: words(rest) })
  })

  it.each([
    ['', undefined],
    ['-d', undefined],
    ['help', undefined],
    ['h', undefined],
    ['-h', undefined],
    ['--help', undefined],
    ['help init', 'init'],
    ['state', 'state'],
    ['state -h', 'state'],
    ['state help', 'state'],
    ['help state export', 'state:export'],
  ])('%s asks for help', (line, topic) => {
    expect(read(line)).toEqual({ type: 'help', topic, asked: line !== '' && line !== '-d' })
  })

  it.each(['--version', '-v', '-version', '-d -v init'])('%s asks for the version', (line) => {
    expect(read(line)).toEqual({ type: 'version' })
  })

  it.each([
    ['nosuch', 'unknown command "nosuch": see --help'],
    ['deamon', 'unknown command "deamon": did you mean "daemon"?'],
    ['state exprt', 'unknown command "state exprt": did you mean "state export"?'],
    ['state version', 'unknown command "state version": see --help'],
    ['help nosuch', 'unknown command "nosuch": see --help'],
    ['-x init', 'flag provided but not defined: -x'],
    ['-c', 'flag needs an argument: -c'],
    ['--debug=maybe daemon', 'invalid boolean value "maybe" for -debug: parse error'],
    ['---d daemon', 'bad flag syntax: ---d'],
    ['-= daemon', 'bad flag syntax: -='],
  ])('%s is rejected', (line, text) => {
    expect(() => read(line)).toThrow(text)
  })

  it('never resolves a mistyped line to a destructive command', () => {
    expect(() => read('peers add')).toThrow('unknown command "peers add": see --help')
  })
})

it.each([
  ['--nmae', 'Did you mean --name? '],
  ['--expire=1h', 'Did you mean --expire-in? '],
  ['--notable', 'Did you mean --no-table? '],
  ['--secrte', ''],
  ['--no-recursive', ''],
  ['--force', ''],
  ['-x', ''],
  ['--unrelated', ''],
])('the advice for the unknown flag %s is "%sSee --help…"', (word, suggestion) => {
  const globals = {
    name: { type: 'option', char: 'n' },
    'expire-in': { type: 'option' },
    table: { type: 'boolean', allowNo: true },
    recursive: { type: 'boolean' },
    'force-http': { type: 'boolean' },
    secret: { type: 'option', hidden: true },
  } as const
  expect(() => readCommandLine([word], { commands: [], globals })).toThrow(
    expect.objectContaining({ advice: `${suggestion}See --help for all flags.` }),
  )
})
