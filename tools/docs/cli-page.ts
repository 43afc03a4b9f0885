import { helpOf, PROGRAMS, type ProgramTexts } from './cli.ts'

/** A row of a help's table of flags, with its continuation lines. */
const FLAG_ROW = /^ {3}--.*(?:\n {4,}\S.*)*\n?/gm
const HELP_ROW = /\n {3}--help, -h +show help$/m
const COMMAND_TABLE = /^COMMANDS:\n(?: .*\n?|\n)*/m

/** A flag that fewer commands have stays with them, where it is quicker to read. */
const MIN_SHARING_COMMANDS = 3

/** Passages that several helps have, by the heading under which the page prints them once. */
const NOTES = Object.entries({
  'Peer arguments': /^A peer is given by .*\n?/m,
  'Check results': /^Each line starts with PASS.*\n?/m,
  'Background moves': /^The pins move in the background, (?:.+\n?)+/m,
})

const oneLine = (text: string): string => text.trim().replace(/\s+/g, ' ')
const block = (text: string): string => text && `\`\`\`text\n${text}\n\`\`\``
const link = (text: string, heading = text): string => `[${text}](#${heading.toLowerCase().replaceAll(' ', '-')})`
const paragraphs = (...parts: readonly string[]): string => parts.filter(Boolean).join('\n\n')
const squeezed = (text: string): string =>
  text
    .replace(/\n{3,}/g, '\n\n')
    .replace(/^\n+/, '')
    .trimEnd()
const syntaxOf = (row: string): string => row.trim().split(/\s{2}/)[0] ?? ''
const namesOf = (row: string): string[] => syntaxOf(row).match(/-[\w-]+/g) ?? []

/** Generates `docs/reference/cli.md` from the help of the built programs. */
export function cliPage(): string {
  const programs = Object.keys(PROGRAMS).map((name) => ({ name, ...helpOf(name) }))
  const helps = programs.flatMap(({ commands }) => commands.map(({ text }) => text.replace(HELP_ROW, '')))
  const flags = sharedFlags(helps)
  const shared = new Set(flags.map(oneLine))
  const homes = new Map<string, string>()
  const sections = programs.flatMap(({ name, ...texts }) => [
    `## ${name}`,
    programText(name, texts),
    ...texts.commands.map(({ words, text }) => {
      const command = [name, ...words].join(' ')
      const own = commandText(command, text, shared)
      const key = own.replaceAll(name, '')
      const home = homes.get(key)
      // A command with flags is always printed, so that its section names them.
      if (home === undefined && !own.includes('--')) homes.set(key, command)
      return paragraphs(`### ${command}`, home === undefined ? own : `Like ${link(home)}.`)
    }),
  ])
  return `${paragraphs(
    '# Command line',
    `The commands of ${new Intl.ListFormat('en-GB').format(programs.map(({ name }) => link(name)))}.`,
    '## Shared flags',
    'Every command accepts `--help` or `-h`. The following flags apply to the commands that list them as shared.',
    flags.map((row) => `- \`${syntaxOf(row)}\`: ${oneLine(row.replace(syntaxOf(row), ''))}`).join('\n'),
    ...NOTES.map(([title, pattern]) => {
      const [note, ...others] = new Set(helps.flatMap((help) => pattern.exec(help)?.[0].trim() ?? []))
      if (note === undefined || others.length > 0) throw new Error(`the helps must have one wording of "${title}"`)
      return paragraphs(`## ${title}`, note)
    }),
    ...sections,
  )}\n`
}

/** Returns the rows that many helps have. Of several rows for one flag, only the most frequent is shared. */
function sharedFlags(helps: readonly string[]): string[] {
  const rows = helps.flatMap((help) => help.match(FLAG_ROW) ?? [])
  const frequent = [...Map.groupBy(rows, oneLine).values()]
    .filter((same) => same.length >= MIN_SHARING_COMMANDS)
    .toSorted((a, b) => a.length - b.length)
    .map(([row = '']) => [namesOf(row)[0], row] as const)
  return [...new Map(frequent).values()].toSorted()
}

/** Renders the help of a program, with links in place of its table of commands. */
function programText(program: string, { root, commands }: ProgramTexts): string {
  const [, ...groups] = (COMMAND_TABLE.exec(root)?.[0] ?? '').split(/^ +(?=[A-Z].*:$)/m)
  const index = groups.map((group) => {
    const [title, ...rows] = group.split('\n')
    const links = rows.flatMap((row) => {
      const name = syntaxOf(row)
      const first = commands.find(({ words }) => words[0] === name)
      return first === undefined ? [] : link(`\`${name}\``, [program, ...first.words].join(' '))
    })
    return `- ${title} ${links.join(', ')}`
  })
  const rest = root.replace(COMMAND_TABLE, '').replace(/^(NAME|VERSION):\n.*/gm, '')
  return paragraphs(index.join('\n'), block(squeezed(rest)))
}

/** Renders the help of a command without its labels, and without what the page says elsewhere. */
function commandText(command: string, help: string, shared: ReadonlySet<string>): string {
  const notes = NOTES.filter(([, pattern]) => pattern.test(help))
  const flags = (help.match(FLAG_ROW) ?? []).filter((row) => shared.has(oneLine(row)))
  const [name = '', usage = '', ...rest] = [...flags, ...notes.map(([, pattern]) => pattern), HELP_ROW, COMMAND_TABLE]
    .reduce<string>((text, part) => text.replace(part, ''), help)
    .replace(/^(NAME|USAGE|DESCRIPTION|OPTIONS):$\n?/gm, '')
    .split('\n\n')
  const summary = name
    .replace(/^.*? - /, '')
    .trim()
    .replace(/^./, (first) => first.toUpperCase())
  const call = usage.replace(' [command options]', '').trim()
  const isPrefixed = call.startsWith(command)
  const args = isPrefixed ? call.slice(command.length).trim() : call
  const related = notes.map(([title]) => link(title.toLowerCase())).join(' and ')
  const names = flags.map((row) => `\`${namesOf(row).join('/')}\``).join(', ')
  return paragraphs(
    `${summary}.${args && ` ${isPrefixed ? 'Arguments' : 'Usage'}: \`${args}\`.`}${related && ` See ${related}.`}`,
    block(squeezed(rest.join('\n\n'))),
    names && `${link('Shared flags')}: ${names}.`,
  )
}
