import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/**
 * Finds the exports of a package by reading its source files. Importing the package would miss types, which do not
 * exist at run time.
 */

/** A value in the `exports` map of a package.json: a path, or targets keyed by condition. */
type Target = string | { readonly [condition: string]: Target }

const COMMENT = /^\s*(?:\/\*[\s\S]*?\*\/|\/\/.*$)/gm
const DECLARED = /^export (?:abstract |async )*(const|function\*?|class|type|interface) (\w+)/gm
const LISTED = /^export (type )?\{([^}]*)\}/gm
const WHOLE = /^export \* (?:as (\w+) )?from '([^']+)'/gm

/**
 * Resolves an import specifier, such as `@cluster/rest-api/client`, to its source file. An export condition may follow
 * in parentheses: `@cluster/rest-api/client (browser)`.
 */
export function sourceOf(root: string, specifier: string): string {
  const [path = '', condition] = specifier.split(/ \((\w+)\)/)
  const [name = '', ...rest] = path.slice('@cluster/'.length).split('/')
  const folder = ['packages', 'apps'].map((kind) => join(root, kind, name)).find(existsSync)
  if (folder === undefined) throw new Error(`package ${path} does not exist`)
  const { exports }: { exports: Readonly<Record<string, Target>> } = JSON.parse(
    readFileSync(join(folder, 'package.json'), 'utf8'),
  )
  let target = exports[['.', ...rest].join('/')]
  if (condition !== undefined && typeof target === 'object') target = target[condition]
  if (typeof target === 'object') target = target['@cluster/source'] ?? target.types
  if (typeof target !== 'string') throw new Error(`${specifier} cannot be imported`)
  return join(folder, target)
}

/** Returns the names that a module exports. Each name maps to `'value'`, or to `'type'` if it is a type-only export. */
export function exportsOf(file: string): Map<string, 'value' | 'type'> {
  const code = readFileSync(file, 'utf8').replace(COMMENT, '')
  const names = new Map<string, 'value' | 'type'>()
  const add = (name: string, isType: boolean) => {
    if (names.get(name) !== 'value') names.set(name, isType ? 'type' : 'value')
  }
  for (const [, alias, path = ''] of code.matchAll(WHOLE)) {
    if (alias !== undefined) add(alias, false)
    else for (const [name, kind] of exportsOf(join(dirname(file), path))) add(name, kind === 'type')
  }
  for (const [, keyword = '', name = ''] of code.matchAll(DECLARED)) add(name, /^(type|interface)$/.test(keyword))
  for (const [, areTypes, list = ''] of code.matchAll(LISTED)) {
    for (const item of list.split(',').map((text) => text.trim())) {
      const name = item.split(' ').at(-1)
      if (name) add(name, areTypes !== undefined || item.startsWith('type '))
    }
  }
  return names
}

const EXAMPLE = /^\/\*\*(?:(?!\*\/)[\s\S])*?```ts\n((?:(?!\*\/)[\s\S])*?) \* ```/

/** Extracts the `@example` code from the comment at the top of a module. Throws if there is none. */
export function exampleOf(code: string): string {
  const [, example] = EXAMPLE.exec(code) ?? []
  if (example === undefined) throw new Error('the module has no @example in its leading comment')
  return example.replace(/^ \* ?/gm, '')
}
