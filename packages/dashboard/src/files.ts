import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'

export interface PageFile {
  readonly type: string
  readonly content: Buffer
  readonly br: Buffer
  readonly gzip: Buffer
  readonly etag: string
  /** Whether the file name contains a content hash. */
  readonly isImmutable: boolean
}

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
}

/**
 * The directory of the built page: next to the bundled program, or the output of `build.ts` when running from source.
 */
const DEFAULT_FOLDER = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? '../dist/page' : 'page', import.meta.url),
)

/**
 * Use a medium Brotli quality. The highest quality would save only 3 kB, but would delay the first page load by a
 * quarter of a second.
 */
const FAST_BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 6 } }

/** Reads and compresses all files of the page (about 100 kB in total), keyed by name. */
export async function readPage(folder = DEFAULT_FOLDER): Promise<ReadonlyMap<string, PageFile>> {
  const files = new Map<string, PageFile>()
  for (const name of await readdir(folder)) {
    const type = TYPES[extname(name)]
    if (type === undefined) continue
    const content = await readFile(join(folder, name))
    const [br, gzipped] = await Promise.all([promisify(brotliCompress)(content, FAST_BROTLI), promisify(gzip)(content)])
    const hash = createHash('sha256').update(content).digest('base64url').slice(0, 16)
    files.set(name, {
      type,
      content,
      br,
      gzip: gzipped,
      etag: `"${hash}"`,
      isImmutable: /-[A-Z0-9]{8}\.\w+$/.test(name),
    })
  }
  return files
}
