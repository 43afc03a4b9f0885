import { copyFile, readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { LAZILY, lazyModules } from './lazily.ts'
import { writeNotices } from './notices.ts'

export interface BundleOptions {
  /** The entry module. The bundle re-exports its `COMMANDS` (for oclif) and `main` (for the bin file). */
  entry: string
  /** Output directory for `program.cjs`, its loader `index.cjs`, and the licences of the bundled packages. */
  folder: string
  /** Packages that are not bundled: native ones, and those loaded on demand. */
  external?: readonly string[]
  /**
   * Modules to emit as separate files next to the program. Use this for worker threads, and for dynamically imported
   * modules that should not be read from disk until they are used.
   */
  separate?: readonly string[]
}

const nameOf = (file: string): string => `${basename(file, '.ts')}.cjs`

/**
 * Wraps the program in a single function for `loader.cjs`, and escapes all non-ASCII characters. esbuild leaves such
 * characters in regular expressions, and a single one makes V8 store the whole source with two bytes per character.
 */
const asFunction = (source: string): string =>
  `(function(exports,require,module,__filename,__dirname){${source.replace(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )}\n})`

/**
 * Gives all module wrapper functions the same name. esbuild names each one after its file, so V8 would keep a string
 * and a hidden class for each of two thousand modules. The replacement name is padded with spaces to keep the source
 * map valid.
 */
const withoutModuleNames = (source: string): string =>
  source.replace(/(?<=__(?:esm|commonJS)\(\{)"[^"]+"/g, (name) => 'module'.padEnd(name.length))

const separateModules = (files: readonly string[]): Plugin => ({
  name: 'apart',
  setup(builder) {
    const separate = new Set(files.map((file) => resolve(file)))
    builder.onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
      const file = resolve(resolveDir, path)
      return kind === 'dynamic-import' && separate.has(file) ? { path: `./${nameOf(file)}`, external: true } : undefined
    })
  },
})

/**
 * Bundles a command-line program and its workspace sources into one minified CommonJS file. CommonJS starts fastest
 * with a code cache. Dynamically imported modules are included in the bundle, but only evaluated on demand. The modules
 * listed in `separate` get their own files instead.
 */
export async function bundleProgram({ entry, folder, external = [], separate = [] }: BundleOptions): Promise<void> {
  // Delete old code caches. V8 could mistake a stale cache for a valid one, because it only compares the length of the
  // source.
  for (const name of ['program', 'daemon']) await rm(join(folder, `${name}.${process.arch}.cache`), { force: true })
  const options = {
    metafile: true,
    external: [...external],
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node24',
    // Compile `import()` to `require`, because code that runs from a V8 code cache cannot use `import()` without
    // printing a warning.
    supported: { 'dynamic-import': false },
    conditions: ['@cluster/source'],
    minifyWhitespace: true,
    minifySyntax: true,
    // Keep identifiers, because they appear in messages, logs and stack traces. esbuild's `keepNames` is no substitute:
    // it would set the name at run time whenever a closure is created.
    minifyIdentifiers: false,
    legalComments: 'none',
    sourcemap: 'linked',
    // Bundled ES modules use `import.meta.url`, which CommonJS lacks.
    define: { 'import.meta.url': 'importMetaUrl' },
    banner: { js: `const importMetaUrl=require("node:url").pathToFileURL(__filename).href;${LAZILY}` },
    plugins: [lazyModules, separateModules(separate)],
    logLevel: 'warning',
  } satisfies BuildOptions
  const file = join(folder, 'program.cjs')
  const program = await build({ ...options, entryPoints: [entry], outfile: file })
  await writeFile(file, asFunction(withoutModuleNames(await readFile(file, 'utf8'))))
  // The modules in `separate` are loaded without a code cache, so they can keep using `import()`.
  const supported = { 'dynamic-import': true }
  const others = separate.map((file) =>
    build({ ...options, supported, entryPoints: [file], outfile: join(folder, nameOf(file)) }),
  )
  const inputs = [program, ...(await Promise.all(others))].flatMap(({ metafile }) => Object.keys(metafile.inputs))
  await writeNotices(inputs, folder)
  await copyFile(join(import.meta.dirname, 'loader.cjs'), join(folder, 'index.cjs'))
}
