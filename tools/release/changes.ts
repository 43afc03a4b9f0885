/** A parsed changeset. */
export interface Change {
  /** Package names without the scope. */
  readonly packages: readonly string[]
  readonly weight: 'major' | 'minor' | 'patch'
  readonly text: string
}

/** Parses a file in .changeset. Returns undefined for other files, such as the README. */
export function parseChange(file: string): Change | undefined {
  const [, head, text = ''] = /^---\n([\s\S]*?)---\n([\s\S]*)$/.exec(file) ?? []
  if (head === undefined) return undefined
  const weight = (['major', 'minor'] as const).find((name) => head.includes(`: ${name}`)) ?? 'patch'
  const packages = [...head.matchAll(/@cluster\/([\w-]+)/g)].map(([, name = '']) => name)
  return { packages, weight, text: text.trim() }
}

/** Changelog groups. A change goes into the first group that matches. */
const GROUPS: readonly (readonly [title: string, packages: readonly string[]])[] = [
  ['ipfs-cluster-ctl', ['ctl']],
  ['HTTP APIs and their client', ['rest-api']],
  [
    'Peers',
    [
      'service',
      'core',
      'account-service',
      'publishing',
      'replica',
      'peer-kit',
      'consensus-raft',
      'consensus-crdt',
      'pinset',
      'accounts',
      'webhooks',
      'ipfs-connector',
      'kubo-connector',
      'host',
      'peerstore',
      'rpc',
      'raft',
    ],
  ],
  ['Libraries', []],
]
const FIXES = 'Fixed'

const groupOf = ({ packages, weight }: Change): string | undefined =>
  weight === 'patch'
    ? FIXES
    : GROUPS.find(([, names]) => names.length === 0 || names.some((name) => packages.includes(name)))?.[0]

const UNRELEASED = '## Unreleased\n'

/** Adds a version's section to CHANGELOG.md. What was written under "Unreleased" opens it. */
export function withSection(changelog: string, section: string): string {
  const [title = '', ...sections] = changelog.split(/^(?=## )/m)
  const notes = sections[0]?.startsWith(UNRELEASED) ? sections.shift()?.slice(UNRELEASED.length).trim() : undefined
  const added = notes ? section.replace('\n\n', () => `\n\n${notes}\n\n`) : section
  return `${[title, `${added}\n`, ...sections].join('').trimEnd()}\n`
}

/** Renders a version's section of CHANGELOG.md: major changes, then new features by group, then fixes. */
export function sectionOf(version: string, changes: readonly Change[]): string {
  const listOf = (some: readonly Change[]) =>
    some
      .map(({ text }) => `- ${text.replace(/\n(?=.)/g, '\n  ')}\n`)
      .sort()
      .join('')
  const major = changes.filter(({ weight }) => weight === 'major')
  const others = changes.filter(({ weight }) => weight !== 'major')
  const groups = [...GROUPS.map(([title]) => title), FIXES].flatMap((title) => {
    const list = listOf(others.filter((change) => groupOf(change) === title))
    return list === '' ? [] : [`### ${title}\n\n${list}`]
  })
  return `## ${version}\n\n${[...(major.length > 0 ? [listOf(major)] : []), ...groups].join('\n')}`
}
