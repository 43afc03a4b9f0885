import { copyFile, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { basename, dirname, join, resolve } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { writeNotices } from './notices.ts'

export interface BundleOptions {
  /** The entry module. It exports `main` for the bin file, and the exports of `plugin.ts` next to it as `pluginApi`. */
  entry: string
  /** Output directory for `program.cjs`, its loader `index.cjs`, `plugin.js`, and the licences of bundled packages. */
  folder: string
  /** Packages that are not bundled: native ones, and those loaded on demand. */
  external?: readonly string[]
  /**
   * Modules to emit as separate files next to the program. Use this for worker threads, and for dynamically imported
   * modules that should not be read from disk until they are used.
   */
  separate?: readonly string[]
  /**
   * CommonJS packages to emit as separate files, each with its own copy of its dependencies. Use this for large packages
   * that are rarely loaded: V8 keeps the whole source of the program in memory, including the code that never runs.
   */
  separatePackages?: readonly string[]
}

const IMPORT_META_URL = 'const importMetaUrl=require("node:url").pathToFileURL(__filename).href;'

const nameOf = (file: string): string => `${basename(file, '.ts')}.cjs`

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

/** Redirects the imports of the named packages to separate files, and adds each file's entry module to `entries`. */
const redirectPackages = (names: readonly string[], entries: Map<string, string>): Plugin => ({
  name: 'separate-packages',
  setup(builder) {
    builder.onResolve({ filter: /^[^.]/ }, ({ path, importer }) => {
      if (!names.includes(path)) return undefined
      const name = nameOf(path)
      const entry = createRequire(importer).resolve(path)
      const known = entries.get(name) ?? entry
      if (known !== entry) throw new Error(`${name} cannot hold both ${known} and ${entry}: use one version of ${path}`)
      entries.set(name, entry)
      return { path: `./${name}`, external: true }
    })
  },
})

/**
 * Bundles a command-line program and its workspace sources into one minified CommonJS file. CommonJS starts fastest
 * with a code cache. Dynamically imported modules are included in the bundle, but only evaluated on demand. The modules
 * listed in `separate` and `separatePackages` get their own files instead.
 */
export async function bundleProgram({
  entry,
  folder,
  external = [],
  separate = [],
  separatePackages = [],
}: BundleOptions): Promise<void> {
  // Delete old code caches. V8 could mistake a stale cache for a valid one, because it only compares the length of the
  // source.
  for (const name of ['program', 'daemon', 'backup'])
    await rm(join(folder, `${name}.${process.arch}.cache`), { force: true })
  const options = {
    metafile: true,
    external: [...external],
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node26',
    // Compile `import()` to `require`, because code that runs from a V8 code cache cannot use `import()` without
    // printing a warning.
    supported: { 'dynamic-import': false },
    conditions: ['@cluster/source'],
    // Its main file is UMD, whose imports esbuild cannot follow.
    alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
    minifyWhitespace: true,
    minifySyntax: true,
    // Keep identifiers, because they appear in messages, logs and stack traces. esbuild's `keepNames` is no substitute:
    // it would set the name at run time whenever a closure is created.
    minifyIdentifiers: false,
    legalComments: 'none',
    sourcemap: 'linked',
    // Bundled ES modules use `import.meta`, which CommonJS lacks.
    define: { 'import.meta.url': 'importMetaUrl', 'import.meta.dirname': '__dirname' },
    banner: { js: IMPORT_META_URL },
    plugins: [separateModules(separate)],
    logLevel: 'warning',
  } satisfies BuildOptions
  const entries = new Map(separate.map((file) => [nameOf(file), file]))
  const program = await build({
    ...options,
    plugins: [...options.plugins, redirectPackages(separatePackages, entries)],
    entryPoints: [entry],
    outfile: join(folder, 'program.cjs'),
    // `loader.cjs` calls the program as a function.
    banner: { js: `(function(exports,require,module,__filename,__dirname){${IMPORT_META_URL}` },
    footer: { js: '})' },
  })
  // The separate files are loaded without a code cache, so they can keep using `import()`.
  const supported = { 'dynamic-import': true }
  const others = [...entries].map(([name, file]) =>
    build({ ...options, supported, entryPoints: [file], outfile: join(folder, name) }),
  )
  const inputs = [program, ...(await Promise.all(others))].flatMap(({ metafile }) => Object.keys(metafile.inputs))
  await writeNotices(inputs, folder)
  await copyFile(join(import.meta.dirname, 'loader.cjs'), join(folder, 'index.cjs'))
  await writePluginModule(join(dirname(entry), 'plugin.ts'), folder)
}

/**
 * Writes the module that plugins import outside of the program, as in `oclif manifest` and in their tests. Inside the
 * program, they get the running program's exports instead.
 */
async function writePluginModule(source: string, folder: string): Promise<void> {
  const { metafile } = await build({ entryPoints: [source], format: 'esm', metafile: true, write: false })
  const names = Object.values(metafile.outputs).flatMap(({ exports }) => exports)
  const text = `import program from './index.cjs'\nexport const { ${names.join(', ')} } = program.pluginApi\n`
  await writeFile(join(folder, 'plugin.js'), text)
}
