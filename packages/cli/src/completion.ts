import { type CommandHelp, type ProgramHelp, wordsAfter } from './help.ts'

export const SHELLS = ['bash', 'zsh', 'fish'] as const
export type Shell = (typeof SHELLS)[number]

interface Word {
  readonly name: string
  readonly text: string
}

/** The completions at one position in a command line: after the program name, a command group or a command. */
interface Position {
  /** The command words before this position, separated by spaces. Empty directly after the program name. */
  readonly path: string
  readonly commands: readonly Word[]
  /** The flags allowed here, excluding global flags. */
  readonly flags: readonly Word[]
  /** All flags that take the next argument as their value. */
  readonly withValue: readonly string[]
  /** The flags whose values are known. The empty name stands for the command's arguments. */
  readonly choices: readonly Choice[]
}

interface Choice {
  readonly name: string
  readonly values: readonly string[]
}

type Flags = NonNullable<CommandHelp['flags']>

const dashed = (name: string): string => (name.length === 1 ? `-${name}` : `--${name}`)

const namesOf = (flags: Flags) =>
  Object.entries(flags)
    .filter(([, flag]) => !flag.hidden)
    .flatMap(([name, flag]) =>
      [name, ...(flag.char === undefined ? [] : [flag.char]), ...(flag.aliases ?? [])].map((each) => ({
        name: dashed(each),
        text: flag.description ?? '',
        takesValue: flag.type !== 'boolean',
        values: flag.options ?? (typeof flag.helpValue === 'object' ? flag.helpValue : []),
      })),
    )

/**
 * Returns the flags to suggest after a command (`flags`), and the names of all flags that take a value after that
 * command (`withValue`). A flag in `own` overrides a global flag of the same name.
 */
const flagsOf = (own: Flags, globals: Flags): Omit<Position, 'path' | 'commands'> => {
  const flags = namesOf(own)
  const others = namesOf(globals).filter(({ name }) => flags.every((flag) => flag.name !== name))
  const taking = [...flags, ...others].filter(({ takesValue }) => takesValue)
  return { flags, withValue: taking.map(({ name }) => name), choices: taking.filter(({ values }) => values.length > 0) }
}

const everywhere = ({ globals }: ProgramHelp): readonly Word[] => [
  ...namesOf(globals),
  { name: '--help', text: 'show help' },
]

/**
 * Lists every place in a command line at which completions are offered: after the program name, after each command
 * group, and after each command.
 */
const positionsOf = (program: ProgramHelp): readonly Position[] => {
  const { commands, globals } = program
  const shown = Object.entries(commands).filter(([, { hidden }]) => !hidden)
  const below = (id: string): Word[] => [...wordsAfter(program, id)].map(([name, text]) => ({ name, text }))
  const topics = new Set(shown.map(([id]) => id.split(':').slice(0, -1).join(':')))
  // These have a position already.
  for (const id of ['', ...shown.map(([each]) => each)]) topics.delete(id)
  return [
    { path: '', commands: [...below(''), { name: 'help', text: 'Show help' }], ...flagsOf({}, globals) },
    ...[...topics].map((id) => ({ path: id.replaceAll(':', ' '), commands: below(id), ...flagsOf({}, globals) })),
    ...shown.map(([id, { flags = {}, argValues }]) => {
      const { choices, ...rest } = flagsOf(flags, globals)
      const ofArguments = argValues === undefined ? [] : [{ name: '', values: argValues }]
      return { path: id.replaceAll(':', ' '), commands: below(id), choices: [...choices, ...ofArguments], ...rest }
    }),
  ]
}

/** The name of this program's shell completion function. */
const functionName = (program: string): string => `_${program.replaceAll(/[^A-Za-z0-9]/g, '_')}`
const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`
const names = (words: readonly Word[]): string => words.map(({ name }) => name).join(' ')

/** A bash or zsh function that sets `choices` to the known values for "COMMAND:FLAG". */
const choicesFunction = (fn: string, positions: readonly Position[]): string => {
  const cases = positions.flatMap(({ path, choices }) =>
    choices.map(
      ({ name, values }) => `    ${quoted(`${path}:${name}`)}) choices=(${values.map(quoted).join(' ')}) ;;\n`,
    ),
  )
  return `${fn}_choices() {\n  case "$1" in\n${cases.join('')}    *) return 1 ;;\n  esac\n}`
}

const bash = (program: string, positions: readonly Position[], common: readonly Word[]): string => {
  const fn = functionName(program)
  const cases = positions.map(
    ({ path, commands, flags, withValue }) =>
      `    ${quoted(path)}) commands=${quoted(names(commands))} flags=${quoted(names(flags))} values=${quoted(withValue.join(' '))} ;;`,
  )
  return `# Completion of ${program} for bash.
${fn}_at() {
  case "$1" in
${cases.join('\n')}
    *) return 1 ;;
  esac
}
${choicesFunction(fn, positions)}
${fn}() {
  local cur=\${COMP_WORDS[COMP_CWORD]} at= skip= commands flags values choices word i
  COMPREPLY=()
  ${fn}_at ''
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=\${COMP_WORDS[i]}
    if [[ -n $skip ]]; then
      # bash splits "=" into a separate word, followed by the value.
      [[ $word == = ]] || skip=
    elif [[ " $values " == *" $word "* ]]; then
      skip=$word
    elif [[ $word != -* ]] && [[ " $commands " == *" $word "* ]]; then
      at="\${at:+$at }$word"
      ${fn}_at "$at" || return
    fi
  done
  if [[ -z $skip && $cur == -* ]]; then
    COMPREPLY=($(compgen -W "$flags ${names(common)}" -- "$cur"))
  elif [[ -z $skip && -n $commands ]]; then
    COMPREPLY=($(compgen -W "$commands" -- "$cur"))
  elif ${fn}_choices "$at:$skip"; then
    COMPREPLY=($(compgen -W "\${choices[*]}" -- "\${cur#=}"))
  else
    compopt -o filenames 2>/dev/null
    COMPREPLY=($(compgen -f -- "\${cur#=}"))
  fi
}
complete -F ${fn} ${program}
`
}

/** Formats entries for zsh's `_describe`, in which a colon separates name and description. */
const described = (words: readonly Word[]): string =>
  words.map(({ name, text }) => quoted(`${name.replaceAll(':', '\\:')}:${text}`)).join(' ')

const zsh = (program: string, positions: readonly Position[], common: readonly Word[]): string => {
  const fn = functionName(program)
  const cases = positions.map(
    ({ path, commands, flags, withValue }) =>
      `    ${quoted(path)})\n      subcommands=(${described(commands)})\n      options=(${described(flags)})\n      taking=(${withValue.map(quoted).join(' ')}) ;;`,
  )
  return `#compdef ${program}
# Completion of ${program} for zsh.
${fn}_at() {
  case "$1" in
${cases.join('\n')}
    *) return 1 ;;
  esac
}
${choicesFunction(fn, positions)}
${fn}() {
  local at='' skip='' word i
  local -a subcommands options taking choices
  ${fn}_at ''
  for ((i = 2; i < CURRENT; i++)); do
    word=\${words[i]}
    if [[ -n $skip ]]; then
      skip=''
    elif (( \${taking[(Ie)$word]} )); then
      skip=$word
    elif [[ $word != -* ]] && (( \${subcommands[(I)\${(b)word}:*]} )); then
      at="\${at:+$at }$word"
      ${fn}_at "$at" || return
    fi
  done
  if [[ -z $skip && $PREFIX == -* ]]; then
    options+=(${described(common)})
    _describe -o option options
  elif [[ -z $skip ]] && (( $#subcommands )); then
    _describe command subcommands
  elif ${fn}_choices "$at:$skip"; then
    _describe value choices
  else
    _files
  fi
}
if [[ $funcstack[1] == ${fn} ]]; then
  ${fn} "$@"
else
  compdef ${fn} ${program}
fi
`
}

const fishQuoted = (text: string): string => `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`

const fish = (program: string, positions: readonly Position[], common: readonly Word[]): string => {
  const fn = `_${functionName(program)}_at`
  const paths = positions.map(({ path }) => path).filter((path) => path !== '')
  const cases = positions.map(
    ({ path, withValue }) => `            case ${fishQuoted(path)}\n                set values ${withValue.join(' ')}`,
  )
  const flagLine = (start: string, { name, text }: Word, { withValue = [], choices = [] }: Partial<Position>) => {
    const letter = name.startsWith('--') ? `-l ${name.slice(2)}` : `-s ${name.slice(1)}`
    const known = choices.find((choice) => choice.name === name)
    const value = known === undefined ? ' -r' : ` -x -a ${fishQuoted(known.values.join(' '))}`
    return `${start} ${letter}${withValue.includes(name) ? value : ''} -d ${fishQuoted(text)}`
  }
  const [root = {}] = positions
  const start = `complete -c ${program}`
  const lines = positions.flatMap((position) => {
    const { path, commands, flags, choices } = position
    const here = `${start} -n ${fishQuoted(`test "$(${fn})" = '${path}'`)}`
    return [
      ...commands.map(({ name, text }) => `${here} -f -a ${fishQuoted(name)} -d ${fishQuoted(text)}`),
      ...flags.map((flag) => flagLine(here, flag, position)),
      ...choices.filter(({ name }) => name === '').map(({ values }) => `${here} -f -a ${fishQuoted(values.join(' '))}`),
    ]
  })
  return `# Completion of ${program} for fish.
function ${fn}
    set -l at
    set -l skip
    for word in (commandline -opc)[2..]
        set -l values
        switch (string join -- ' ' $at)
${cases.join('\n')}
        end
        if test -n "$skip"
            set skip
        else if contains -- $word $values
            set skip 1
        else if contains -- (string join -- ' ' $at $word) ${paths.map(fishQuoted).join(' ')}
            set -a at $word
        end
    end
    string join -- ' ' $at
end
${common.map((flag) => flagLine(start, flag, root)).join('\n')}
${lines.join('\n')}
`
}

/** Returns a shell script that provides tab completion for a program's commands, its flags, their values and file names. */
export const completionScript = (shell: Shell, program: ProgramHelp): string => {
  const scripts = { bash, zsh, fish }
  return scripts[shell](program.name, positionsOf(program), everywhere(program))
}
