import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import pjson from '../package.json' with { type: 'json' }
import { DIFFERENCES } from './golden-differences.ts'
import { type Recording, ReplayServer, scriptOf } from './replay.ts'
import { type RunResult, runProgram } from './run-program.ts'

const recordings: Recording[] = JSON.parse(readFileSync(new URL('golden/ctl.json', import.meta.url), 'utf8'))

const folder = mkdtempSync(join(tmpdir(), 'ctl-golden-'))
const before = process.cwd()
const plain = new ReplayServer()
const secure = new ReplayServer({ tls: true })
let ports: { plain: number; secure: number }
/** A port on which nothing listens. */
const CLOSED_PORT = 1

beforeAll(async () => {
  mkdirSync(join(folder, 'dir/sub'), { recursive: true })
  for (const file of [
    'hello.txt',
    'x.txt',
    'big.bin',
    'dir.car',
    'three.txt',
    'dir/.hidden',
    'dir/a.txt',
    'dir/sub/b.txt',
  ])
    writeFileSync(join(folder, file), `${file}\n`)
  process.chdir(folder)
  ports = { plain: await plain.start(), secure: await secure.start() }
})
afterAll(async () => {
  process.chdir(before)
  await plain.stop()
  await secure.stop()
  rmSync(folder, { recursive: true })
})

const VALUE_FLAGS = [
  '--host',
  '--basic-auth',
  '--timeout',
  '--name',
  '--allocations',
  '-r',
  '-rmin',
  '-rmax',
  '--filter',
]
const MORE_VALUE_FLAGS = ['--metadata', '--wait-timeout', '--wait-limit', '--format', '--chunker', '--layout', '--hash']
const takesValue = (word = '') => [...VALUE_FLAGS, ...MORE_VALUE_FLAGS, '--cid-version', '--mode', '-f'].includes(word)

/** The positional arguments of a command line. */
const positionalsOf = (argv: readonly string[]): string[] =>
  argv.filter((word, i) => !word.startsWith('-') && !takesValue(argv[i - 1]))

/** The command line from a recording of Go's program, with its addresses replaced by those of this test's servers. */
function commandLine({ name, argv }: Recording): string[] {
  const port = name.startsWith('ctl-')
    ? CLOSED_PORT
    : name.startsWith('ctl1-tls') && argv.includes('--https')
      ? ports.secure
      : ports.plain
  const here = (host: string) => {
    const peer = /\/p2p\/.*$/.exec(host)?.[0]
    if (peer !== undefined) return `/ip4/127.0.0.1/tcp/${CLOSED_PORT}${peer}`
    return /\/tcp\/1$|10\.10\.0\.9/.test(host) ? `/ip4/127.0.0.1/tcp/${CLOSED_PORT}` : `/ip4/127.0.0.1/tcp/${port}`
  }
  const at = argv.indexOf('--host')
  if (argv[at + 1] === '127.0.0.1:9094')
    return argv.map((word, i) => (i === at + 1 ? `127.0.0.1:${CLOSED_PORT}` : word))
  const isMultiaddr = argv[at + 1]?.startsWith('/ip4/')
  const args = argv.map((word, i) => {
    if (at >= 0 && i === at + 1 && isMultiaddr) return word.split(',').map(here).join()
    return word === '/mnt/three.txt' ? join(folder, 'three.txt') : word
  })
  return at < 0 ? ['--host', `/ip4/127.0.0.1/tcp/${port}`, ...args] : args
}

/** Lines that Go's client library logs. */
const LOG_LINES = /^\d{4}-\d\d-\d\dT\S+\t(DEBUG|ERROR)\t.*\n+/gm
const EMPTY_FORMS = /: (?:null|\[\]|\{\})(?=,?$)/gm
/**
 * Matches the error messages whose wording depends on the HTTP library: a request got no response, or a hostname did
 * not resolve.
 */
const NO_RESPONSE = /(Code: 0\n {2}Message: |"code": 0,\n {4}"message": ).*(?:\n {2}\* .*)?/

/** A refused connection or a TLS error: see "Clearer messages" in docs/reference/compatibility.md. */
const HINT = /^(?:No peer is listening at |The peer at \S+ uses TLS\.|The peer's certificate is not trusted\.).*\n/m

/** `--wait` for a pin that fails: see "Clearer messages" in docs/reference/compatibility.md. */
const CAUSE = /^Cause: .*\n/m

/** `add -r` with hidden entries: see "Clearer messages" in docs/reference/compatibility.md. */
const SKIPPED = /^skipped 1 hidden entry; use --hidden\n/m

/** The name of a pin in place of a CID: see "More accepted input" in docs/reference/compatibility.md. */
const NO_NAME = /^It could not be looked up as the name of a pin:.*\n/m

const NO_ADDRESS = /(lookup [a-z.]+).*/

const comparable = ({ code, stdout, stderr }: RunResult): RunResult => ({
  code,
  stdout: (stdout.includes('"peer_map"') ? stdout.replace(EMPTY_FORMS, ': empty') : stdout).replace(NO_RESPONSE, '$1…'),
  stderr: stderr
    .replace(LOG_LINES, '')
    .replace(HINT, '')
    .replace(CAUSE, '')
    .replace(SKIPPED, '')
    .replace(NO_NAME, '')
    .replace(NO_ADDRESS, '$1…'),
})

const isHelp = ({ name, stdout }: Recording) => /^NAME:$/m.test(stdout) && !DIFFERENCES.has(name)

describe('matches the recordings of the Go program', () => {
  for (const recording of recordings.filter((each) => !isHelp(each))) {
    test(recording.name, async () => {
      plain.script = secure.script = scriptOf(recording, positionalsOf(recording.argv), Date.now())
      const result = await runProgram(commandLine(recording), recording.env)
      const { exit, stdout, stderr } = { ...recording, ...DIFFERENCES.get(recording.name) }
      const isOwnVersion = /^ctl-version-flag/.test(recording.name)
      const expected = { code: exit, stdout: isOwnVersion ? stdout.replace('1.1.6', pjson.version) : stdout, stderr }
      expect(comparable(result)).toEqual(comparable(expected))
      for (const [file, content] of Object.entries(recording.filesAfter ?? {}))
        expect(readFileSync(file.replace('/mnt/work', folder), 'utf8')).toBe(content)
    })
  }
})

/** The structure of a help text, without its prose. */
const outlineOf = (help: string) => ({
  error: /^Incorrect Usage.*$/m.exec(help)?.[0],
  name: /^NAME:\n {3}(\S.*?) - /m.exec(help)?.[1],
  headings: [...help.matchAll(/^([A-Z][A-Z ]+):$/gm)]
    .map(([, heading]) => heading)
    .filter((heading) => heading !== 'DESCRIPTION'),
  commands: [...(help.split('COMMANDS:\n')[1]?.split(/^\S/m)[0] ?? '').matchAll(/^ {3,5}(\S.*?) {2}/gm)].map(
    ([, name]) => name,
  ),
  flags: [...help.matchAll(/^ {3}(--.*?) {2}/gm)].flatMap(([, names = '']) =>
    names.replaceAll(' value', '').split(', '),
  ),
})

describe('help lists at least the commands and flags that Go lists', () => {
  for (const recording of recordings.filter(isHelp)) {
    test(recording.name, async () => {
      // The row "`health` without a subcommand" of docs/reference/compatibility.md.
      const flags = recording.name === 'ctl-group-health-bare' ? ['--help'] : []
      const { code, stdout, stderr } = await runProgram([...recording.argv, ...flags])
      expect({ code, stderr }).toEqual({ code: recording.exit, stderr: recording.stderr })
      const [ours, theirs] = [outlineOf(stdout), outlineOf(recording.stdout)]
      expect(ours.error).toBe(theirs.error)
      // A wrong flag: see "Clearer messages" in docs/reference/compatibility.md.
      if (theirs.error !== undefined) return expect(stdout).toMatch(/^.*\n.*See --help for all flags\.\n$/)
      expect(ours.name).toBe(theirs.name)
      expect(ours.headings).toEqual(expect.arrayContaining(theirs.headings))
      expect(ours.commands).toEqual(expect.arrayContaining(theirs.commands))
      expect(ours.flags).toEqual(expect.arrayContaining(theirs.flags))
      expect(Math.max(...stdout.split('\n').map((line) => line.length))).toBeLessThanOrEqual(120)
    })
  }
})

test('every difference belongs to a recording and to a row of docs/reference/compatibility.md', () => {
  const names = new Set(recordings.map(({ name }) => name))
  const rows = readFileSync(new URL('../../../docs/reference/compatibility.md', import.meta.url), 'utf8')
  for (const [name, { row }] of DIFFERENCES) {
    expect(names).toContain(name)
    expect(rows).toContain(`| ${row} |`)
  }
})
