import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { SHELLS } from '../src/completion.ts'
import { completionScript, type ProgramHelp, type Shell } from '../src/index.ts'

const program: ProgramHelp = {
  name: 'my-tool',
  title: 'a tool',
  version: '1.0.0',
  about: '',
  topics: { pin: "it's for pins" },
  commands: {
    id: { summary: 'Who: it is' },
    pin: { summary: 'Also a command', flags: { brief: { type: 'boolean' } } },
    'pin:add': {
      summary: 'Adds',
      flags: {
        replication: { type: 'option', aliases: ['rmin'], description: 'how often; $HOME' },
        mode: { type: 'option', options: ['direct', 'deep', 'other'] },
        force: { type: 'option', char: 'f', description: 'takes a value here' },
      },
    },
    'pin:rm': { summary: 'Removes', argValues: ['oldest'] },
    'state:export': {},
    secret: { hidden: true },
  },
  globals: {
    host: { type: 'option', char: 'l', description: 'where' },
    force: { type: 'boolean', char: 'f', description: 'a switch elsewhere' },
    enc: { type: 'option', helpValue: ['text', 'json'] },
    secret: { type: 'option', hidden: true },
  },
}

/** For each shell, the command that prints the shell's completions for `words`. These commands need no terminal. */
const DRIVERS: Readonly<Record<Shell, (script: string, words: readonly string[]) => readonly string[]>> = {
  bash: (script, words) => [
    '-c',
    `source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _my_tool; printf '%s\\n' "\${COMPREPLY[@]}"`,
    script,
    ...words,
  ],
  zsh: (script, words) => [
    '-f',
    '-c',
    `compdef() { : }; _files() { print -l -- "\${PREFIX}"*(N) }
     _describe() { local name=$argv[-1] word; for word in \${(P)name}; do [[ $word == \${PREFIX}* ]] && print -r -- \${word%%:*}; done }
     source "$0"; words=("$@"); CURRENT=$#; PREFIX=$argv[-1]; _my_tool; true`,
    script,
    ...words,
  ],
  fish: (script, words) => [
    '--no-config',
    '-c',
    `source $argv[1]; complete -C (string join ' ' -- $argv[2..]) | string replace -r '\\t.*' ''; true`,
    script,
    ...words,
  ],
}

const missing = (shell: Shell): string | undefined => {
  try {
    execFileSync(shell, ['--version'], { stdio: 'ignore' })
    return undefined
  } catch {
    return `no ${shell} on this machine`
  }
}

describe.each(SHELLS)('the script for %s', (shell) => {
  test.for<[string[], string[]]>([
    [
      ['my-tool', ''],
      ['help', 'id', 'pin', 'state'],
    ],
    [['my-tool', 'p'], ['pin']],
    [['my-tool', 'state', ''], ['export']],
    [
      ['my-tool', 'pin', ''],
      ['add', 'rm'],
    ],
    [['my-tool', 'pin', '--b'], ['--brief']],
    [['my-tool', '--host', 'pin', 'p'], ['pin']],
    [['my-tool', '-f', 'pin', 'r'], ['rm']],
    [['my-tool', '-l', 'x', 'pin', 'a'], ['add']],
    [
      ['my-tool', 'pin', 'add', '--r'],
      ['--replication', '--rmin'],
    ],
    [['my-tool', 'pin', 'add', 'x', '--re'], ['--replication']],
    [['my-tool', 'pin', 'rm', '--re'], []],
    [
      ['my-tool', 'pin', 'add', '--mode', 'd'],
      ['deep', 'direct'],
    ],
    [['my-tool', 'pin', 'add', '--mode', 'o'], ['other']],
    [['my-tool', '--enc', 'j'], ['json']],
    [
      ['my-tool', 'id', '--enc', ''],
      ['json', 'text'],
    ],
    [['my-tool', 'pin', 'rm', 'o'], ['oldest']],
    [['my-tool', 'id', '--ho'], ['--host']],
    [['my-tool', 'id', 'one-f'], ['one-file']],
    [['my-tool', 'pin', 'add', '-f', 'one-f'], ['one-file']],
  ])('offers the right completions: %j', ([words, offered], { skip }) => {
    const reason = missing(shell)
    if (reason !== undefined) skip(reason)
    const folder = mkdtempSync(join(tmpdir(), 'completion-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const script = join(folder, 'script')
    writeFileSync(script, completionScript(shell, program))
    writeFileSync(join(folder, 'one-file'), '')
    const output = execFileSync(shell, DRIVERS[shell](script, words), { cwd: folder, encoding: 'utf8' })
    const found = output.split('\n').filter((line) => line !== '')
    expect([...new Set(found)].sort()).toEqual(offered)
  })
})
