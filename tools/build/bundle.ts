import { copyFile, readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { LAZILY, lazyModules } from './lazily.ts'
import { writeNotices } from './notices.ts'

export interface BundleOptions {
  /** Its exports are those of the bundle: `COMMANDS` for oclif and `main` for the bin file. */
  entry: string
  /** Gets `program.cjs`, and `index.cjs` that loads it with its code cache, and the licences of what is in it. */
  folder: string
  /** Packages that stay outside: native ones, and those that are loaded only when they are needed. */
  external?: readonly string[]
  /**
   * Modules that get a file of their own beside the program: those of threads, and those behind `import()` of which not
   * even the file is read where they are not used.
   */
  apart?: readonly string[]
}

const nameOf = (file: string): string => `${basename(file, '.ts')}.cjs`

/**
 * The program as V8 gets it from `loader.cjs`: one function, in ASCII. For a single other character, which esbuild leaves in
 * regular expressions, V8 takes two bytes for each character of the program, as long as it runs.
 */
const asFunction = (source: string): string =>
  `(function(exports,require,module,__filename,__dirname){${source.replace(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )}\n})`

/**
 * esbuild names the function of each module after its file. V8 would keep a string and a hidden class for each of two thousand
 * modules. Spaces take the place of the name, so that the source map stays right.
 */
const withoutModuleNames = (source: string): string =>
  source.replace(/(?<=__(?:esm|commonJS)\(\{)"[^"]+"/g, (name) => 'module'.padEnd(name.length))

const setApart = (files: readonly string[]): Plugin => ({
  name: 'apart',
  setup(builder) {
    const apart = new Set(files.map((file) => resolve(file)))
    builder.onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
      const file = resolve(resolveDir, path)
      return kind === 'dynamic-import' && apart.has(file) ? { path: `./${nameOf(file)}`, external: true } : undefined
    })
  },
})

/**
 * Bundles a command-line program, with the sources of the workspace in it, to one minified CommonJS file: with a code
 * cache that form starts fastest. Modules behind `import()` are in it too and run only when they are asked for; those that
 * are set apart lie beside it.
 */
export async function bundleProgram({ entry, folder, external = [], apart = [] }: BundleOptions): Promise<void> {
  // V8 tells a cache of other sources by their length only.
  for (const name of ['program', 'daemon']) await rm(join(folder, `${name}.${process.arch}.cache`), { force: true })
  const options = {
    metafile: true,
    external: [...external],
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node24',
    // What runs from a code cache has no loader for `import()` that does not warn.
    supported: { 'dynamic-import': false },
    conditions: ['@cluster/source'],
    minifyWhitespace: true,
    minifySyntax: true,
    // Names are in messages, logs and stacks. `keepNames` would set that of every closure anew each time that one is made.
    minifyIdentifiers: false,
    legalComments: 'none',
    sourcemap: 'linked',
    // What CommonJS does not have, and bundled ES modules ask for.
    define: { 'import.meta.url': 'importMetaUrl' },
    banner: { js: `const importMetaUrl=require("node:url").pathToFileURL(__filename).href;${LAZILY}` },
    plugins: [lazyModules, setApart(apart)],
    logLevel: 'warning',
  } satisfies BuildOptions
  const file = join(folder, 'program.cjs')
  const program = await build({ ...options, entryPoints: [entry], outfile: file })
  await writeFile(file, asFunction(withoutModuleNames(await readFile(file, 'utf8'))))
  // These are loaded without a code cache.
  const supported = { 'dynamic-import': true }
  const others = apart.map((file) =>
    build({ ...options, supported, entryPoints: [file], outfile: join(folder, nameOf(file)) }),
  )
  const inputs = [program, ...(await Promise.all(others))].flatMap(({ metafile }) => Object.keys(metafile.inputs))
  await writeNotices(inputs, folder)
  await copyFile(join(import.meta.dirname, 'loader.cjs'), join(folder, 'index.cjs'))
}
