import { readFile } from 'node:fs/promises'
import type { Plugin } from 'esbuild'

/**
 * The source code of the `lazily` helper, which is prepended to the bundle. The helper returns a proxy that loads a
 * module on first property access.
 */
export const LAZILY = 'const lazily=load=>{let m;return new Proxy({},{get:(_,name)=>(m??=load())[name]})};'

/** Matches the `require` statements in oclif's files. */
const MODULE = /const (\w+) = (require\("[^"]+"\)|__importDefault\(require\("[^"]+"\)\));/g
/** These two patterns match the imports and the entries in a program's command table. */
const COMMAND = /^import \{ (\w+) \} from ('\.\/(?!base-command)[^']+')$/gm
const LISTED = /^( {2}(?:\w+|'[^']+')): (\w+),$/gm

/**
 * An esbuild plugin that makes a program load its commands and oclif's modules on first use. A command needs only a few
 * of those modules, and loading them all would take longer than running the command.
 */
export const lazyModules: Plugin = {
  name: 'lazy-modules',
  setup(build) {
    build.onLoad({ filter: /@oclif[/\\]core[/\\]lib[/\\].*\.js$/ }, async ({ path }) => ({
      contents: (await readFile(path, 'utf8')).replace(MODULE, 'const $1 = lazily(() => $2);'),
      loader: 'js',
    }))
    build.onLoad({ filter: /[/\\]src[/\\]commands[/\\]index\.ts$/ }, async ({ path }) => ({
      contents: (await readFile(path, 'utf8'))
        .replace(COMMAND, 'const of$1 = lazily(() => require($2))')
        .replace(LISTED, (_, id: string, name: string) => `get ${id.trim()}() { return of${name}.${name} },`),
      loader: 'ts',
    }))
  },
}
