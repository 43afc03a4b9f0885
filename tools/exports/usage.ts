/** What users' scripts, clients and configuration files depend on. Run this file to record it for a release. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openApiDocument } from '@cluster/rest-api/harness'
import { VARIABLES } from '@cluster/service/harness'

interface Document {
  readonly paths: Record<string, Record<string, { readonly parameters?: readonly { readonly name: string }[] }>>
  readonly components: { readonly schemas: Record<string, { readonly properties?: object }> }
}

/** Each value is a list of words, separated by spaces. */
type Words = Readonly<Record<string, string>>

const joined = (entries: readonly (readonly [string, readonly string[]])[]): Words =>
  Object.fromEntries(entries.map(([name, words]) => [name, [...new Set(words)].join(' ')]))

function flagsIn(help: string): string[] {
  const rows = help.match(/^ {3}--.*?(?= {2}|$)|^\[Shared flags\].*/gm) ?? []
  return rows.flatMap((row) => row.match(/(?<![\w-])--?[a-z][\w-]*/gi) ?? [])
}

/** The flags of each command, the parameters of each route, the fields of each type, and each variable's key and type. */
export function currentUsage(): Readonly<Record<'commands' | 'routes' | 'schemas' | 'settings', Words>> {
  const page = readFileSync(join(import.meta.dirname, '../../docs/reference/cli.md'), 'utf8')
  const helps = page.split(/^##+ (?=ipfs)/m).slice(1)
  const { paths, components }: Document = JSON.parse(JSON.stringify(openApiDocument('')))
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(
      ([method, { parameters = [] }]) =>
        [`${method.toUpperCase()} ${path}`, parameters.map(({ name }) => name)] as const,
    ),
  )
  return {
    commands: joined(helps.map((help) => [help.slice(0, help.indexOf('\n')), flagsIn(help)])),
    routes: joined(routes),
    schemas: joined(
      Object.entries(components.schemas).map(([name, { properties = {} }]) => [name, Object.keys(properties)]),
    ),
    settings: joined([...VARIABLES].map(([variable, { path, kind }]) => [variable, [path.join('.'), kind]])),
  }
}

if (import.meta.main)
  writeFileSync(join(import.meta.dirname, 'released-usage.json'), `${JSON.stringify(currentUsage(), null, 2)}\n`)
