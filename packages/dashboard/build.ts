import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { writeNotices } from '../../tools/build/notices.ts'

/** Bundles the page into `dist/page`: `index.html`, a script and a style sheet. */

const SOURCE = join(import.meta.dirname, 'src/page')
const FOLDER = join(import.meta.dirname, 'dist/page')
/** Size budget for all files together, gzipped. */
const BYTES_MAX = 155_000

const { outputFiles, metafile } = await build({
  metafile: true,
  entryPoints: ['main.tsx', 'style.css', 'reach.ts'].map((name) => join(SOURCE, name)),
  outdir: FOLDER,
  entryNames: '[name]-[hash]',
  bundle: true,
  write: false,
  minify: true,
  format: 'esm',
  platform: 'browser',
  target: ['chrome123', 'firefox120', 'safari17.5'],
  conditions: ['@cluster/source'],
  jsx: 'automatic',
  jsxImportSource: 'preact',
  legalComments: 'none',
  logLevel: 'warning',
})

const nameOf = (start: string, extension: string): string =>
  basename(outputFiles.find(({ path }) => basename(path).startsWith(start) && path.endsWith(extension))?.path ?? '')
const worker = nameOf('reach-', '.js')
const page = (await readFile(join(SOURCE, 'index.html'), 'utf8'))
  .replace('style.css', nameOf('style-', '.css'))
  .replace('main.tsx', nameOf('main-', '.js'))
const files = [
  // The worker's file name has no content hash, because the page loads it by a fixed name.
  ...outputFiles.map(({ path, contents }) => ({
    name: basename(path) === worker ? 'reach.js' : basename(path),
    contents,
  })),
  { name: 'index.html', contents: Buffer.from(page) },
  { name: 'icon.svg', contents: await readFile(join(SOURCE, 'icon.svg')) },
]

const bytes = files.reduce((sum, { contents }) => sum + gzipSync(contents).length, 0)
if (bytes > BYTES_MAX) throw new Error(`the dashboard is ${bytes} bytes gzipped, over the budget of ${BYTES_MAX}`)

// Delete the previous build. File names contain content hashes, so old files would not be overwritten.
await rm(FOLDER, { recursive: true, force: true })
await mkdir(FOLDER, { recursive: true })
for (const { name, contents } of files) await writeFile(join(FOLDER, name), contents)
await writeNotices(Object.keys(metafile.inputs), FOLDER)
console.log(`dashboard: ${Math.round(bytes / 1000)} kB gzipped`)
