/** A parsed changeset. */
export interface Change {
  readonly weight: 'major' | 'minor' | 'patch'
  readonly text: string
}

/** Parses a file in .changeset. Returns undefined for other files, such as the README. */
export function parseChange(file: string): Change | undefined {
  const [, head, text = ''] = /^---\n([\s\S]*?)---\n([\s\S]*)$/.exec(file) ?? []
  if (head === undefined) return undefined
  const weight = (['major', 'minor'] as const).find((name) => head.includes(`: ${name}`)) ?? 'patch'
  return { weight, text: text.trim() }
}

const UNRELEASED = '## Unreleased\n'

/** Adds a version's section to CHANGELOG.md. What was written under "Unreleased" opens it. */
export function withSection(changelog: string, section: string): string {
  const [title = '', ...sections] = changelog.split(/^(?=## )/m)
  const notes = sections[0]?.startsWith(UNRELEASED) ? sections.shift()?.slice(UNRELEASED.length).trim() : undefined
  const added = notes ? section.replace('\n\n', () => `\n\n${notes}\n\n`) : section
  return `${[title, `${added}\n`, ...sections].join('').trimEnd()}\n`
}

const GROUPS = { major: 'Changed', minor: 'New', patch: 'Fixed' } as const

/** A changeset that is a list adds its items to the group. Any other becomes one item. */
const itemOf = ({ text }: Change): string =>
  text.startsWith('- ') ? `${text}\n` : `- ${text.replace(/\n(?=.)/g, '\n  ')}\n`

/** Renders a version's section of CHANGELOG.md: major changes, then new features, then fixes. */
export function sectionOf(version: string, changes: readonly Change[]): string {
  const groups = Object.entries(GROUPS).flatMap(([weight, title]) => {
    const items = changes.filter((change) => change.weight === weight).map(itemOf)
    return items.length === 0 ? [] : [`### ${title}\n\n${items.sort().join('')}`]
  })
  return `## ${version}\n\n${groups.join('\n')}`
}
