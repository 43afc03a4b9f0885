import { isDeepStrictEqual } from 'node:util'
import { type EditorSchema, editorSchema, initFile, variableOf } from '@cluster/service/harness'

/** The sections that come first in their group, and so describe the keys that the group shares. */
const MOST_USED = new Set(['restapi', 'ipfshttp', 'raft'])

/** The section that describes a key, and the key's default there. */
interface Home {
  name: string
  initial: string
}

/** Generates `docs/reference/config.md` from the schema of service.json. */
export function configPage(): string {
  const { $schema: _schema, source: _source, datastore: _datastore, ...groups } = editorSchema().properties ?? {}
  const consensus = { ...initFile().consensus, ...initFile('kubo', 'crdt').consensus }
  return `# service.json

\`ipfs-cluster-service init\` writes this file, and the daemon reads it at startup. An unknown key is an error, reported with the
closest known key. Some keys exist only for compatibility with Go and have no effect. \`ipfs-cluster-service doctor\` validates
the file and reports any of those that you have changed.

Durations are strings such as \`"1m30s"\`, \`"200ms"\` or \`"7d"\`; Go does not read days. The default column shows what \`init\` writes, followed by the value used
when the key is omitted, if that differs. An omitted key never deletes, reveals or trusts more than the value from \`init\`. Relative paths are resolved against the configuration directory.

Every key can be overridden by an environment variable. Its name is the section's prefix followed by the key in upper case
without underscores: \`CLUSTER_RAFT_INITPEERSET\` sets \`consensus.raft.init_peerset\`. Write lists as comma-separated values and
maps as \`NAME:VALUE,NAME:VALUE\`, or use JSON for either. An empty variable counts as unset, so write \`[]\` or \`{}\` for an empty list or map.

The file must have exactly one of \`consensus.raft\` and \`consensus.crdt\`: see [choosing a consensus mode](../operations/consensus.md). With
crdt, \`init\` also writes a \`datastore\` section. It has no effect, but lets Go start in the same directory.

If the file contains only \`{"source": "https://…"}\`, the configuration is fetched from that URL on every start.

\`init\` also writes \`service.schema.json\`, which gives editors such as VS Code completion and inline help. To enable this for an
older file, add \`"$schema": "./service.schema.json"\` at the top and copy [service.schema.json](service.schema.json) next to it.
Copy the schema again after an upgrade to pick up new keys.

${sections([], { properties: groups }, { ...initFile(), consensus }, new Map()).join('\n\n')}
`
}

/**
 * Renders one table for each section that has keys of its own. `homes` maps each description to the first section that has it,
 * to which later sections refer.
 */
function sections(path: readonly string[], node: EditorSchema, written: unknown, homes: Map<string, Home>): string[] {
  const name = path.join('.')
  const entries = Object.entries(node.properties ?? {})
  const keys = entries.filter(([, value]) => value.properties === undefined)
  const inherited: { home: string; text: string }[] = []
  const rows = keys.flatMap(([key, value]) => {
    const isRequired = node.required?.includes(key) ?? false
    const initial = defaultOf(value, valueAt(written, key), isRequired)
    const description = cell(value.description ?? '')
    const id = `${key} ${description}`
    const home = homes.get(id)
    if (home === undefined) {
      homes.set(id, { name, initial })
      return `| \`${key}\` | ${initial} | ${description} |`
    }
    inherited.push({ home: home.name, text: `\`${key}\`${initial === home.initial ? '' : ` (default: ${initial})`}` })
    return []
  })
  const prefix = variableOf([...path, '']).replace(/_?$/, '_')
  const own = [
    `## ${name}`,
    `${node.description ?? ''} Environment variable prefix: \`${prefix}\`.`.trim(),
    ...(rows.length === 0 ? [] : [`| key | default | description |\n| --- | --- | --- |\n${rows.join('\n')}`]),
    ...[...Map.groupBy(inherited, ({ home }) => home)].map(
      ([home, same]) =>
        `As in [\`${home}\`](#${home.replaceAll('.', '')}): ${same.map(({ text }) => text).join(', ')}.`,
    ),
  ]
  const subsections = entries
    .filter(([, value]) => value.properties !== undefined)
    .toSorted(([a], [b]) => Number(MOST_USED.has(b)) - Number(MOST_USED.has(a)))
    .flatMap(([key, value]) => sections([...path, key], value, valueAt(written, key) ?? value.default, homes))
  return keys.length === 0 ? subsections : [...own, ...subsections]
}

function defaultOf({ default: absent }: EditorSchema, written: unknown, isRequired: boolean): string {
  if (written === undefined || isDeepStrictEqual(written, absent)) return shown(absent)
  return `${shown(written)}; ${isRequired ? 'required' : `if omitted: ${shown(absent)}`}`
}

const valueAt = (value: unknown, key: string): unknown =>
  typeof value === 'object' && value !== null && key in value ? Reflect.get(value, key) : undefined

const shown = (value: unknown): string => (value === undefined ? 'unset' : `\`${JSON.stringify(value)}\``)
const cell = (text: string): string => text.replaceAll('|', '\\|')
