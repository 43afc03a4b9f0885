import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { VARIABLES } from '../../apps/service/src/config/environment.ts'
import { openApiDocument } from '../../packages/rest-api/src/contract/openapi.ts'
import released from './released-usage.json' with { type: 'json' }

/**
 * Checks that the flags, routes and settings of 1.3.0 are still accepted, except those that the changelog names. Users'
 * scripts, clients and configuration files depend on them.
 */

const wordsIn = (text: string): readonly string[] => text.split(' ').filter((word) => word !== '')

describe('each released command has all its flags', () => {
  const page = readFileSync(join(import.meta.dirname, '../../docs/reference/cli.md'), 'utf8')
  const helps = new Map(page.split(/^##+ (?=ipfs)/m).map((text) => [text.slice(0, text.indexOf('\n')), text]))

  it.each(Object.entries(released.commands))('%s', (command, flags) => {
    expect(helps.has(command)).toBe(true)
    const rows = helps.get(command)?.match(/^ {3}--.*?(?= {2}|$)|^\[Shared flags\].*/gm) ?? []
    expect(rows.flatMap((row) => row.match(/(?<![\w-])--?[a-z][\w-]*/gi) ?? [])).toEqual(
      expect.arrayContaining([...wordsIn(flags)]),
    )
  })
})

describe('the released REST API', () => {
  const { paths, components }: Document = JSON.parse(JSON.stringify(openApiDocument('')))

  it.each(Object.entries(released.routes))('%s still accepts its parameters', (route, parameters) => {
    const [method = '', path = ''] = route.split(' ')
    const operation = paths[path]?.[method.toLowerCase()]
    if (operation === undefined) expect.unreachable('the route no longer exists')
    expect((operation.parameters ?? []).map(({ name }) => name)).toEqual(
      expect.arrayContaining([...wordsIn(parameters)]),
    )
  })

  it.each(Object.entries(released.schemas))('%s still has its fields', (name, fields) => {
    expect(components.schemas).toHaveProperty(name)
    expect(Object.keys(components.schemas[name]?.properties ?? {})).toEqual(
      expect.arrayContaining([...wordsIn(fields)]),
    )
  })
})

it('each released setting keeps its key, type and environment variable', () => {
  const settings = Object.keys(released.settings).map((variable) => {
    const { path = [], kind } = VARIABLES.get(variable) ?? {}
    return [variable, `${path.join('.')} ${kind}`]
  })
  expect(Object.fromEntries(settings)).toEqual(released.settings)
})

interface Document {
  readonly paths: Readonly<
    Record<string, Readonly<Record<string, { readonly parameters?: readonly { readonly name: string }[] }>>>
  >
  readonly components: { readonly schemas: Readonly<Record<string, { readonly properties?: object }>> }
}
