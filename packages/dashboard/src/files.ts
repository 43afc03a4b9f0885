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
  /** Whether the file name has the hash of the content. */
  readonly isFixed: boolean
}

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
}

/** The folder of the built page: beside the bundled program, or where `build.ts` writes it if the sources are run. */
const OWN_FOLDER = fileURLToPath(new URL(import.meta.url.endsWith('.ts') ? '../dist/page' : 'page', import.meta.url))

/** The best quality takes a quarter of a second, for which the first visitor would wait, and saves 3 kB. */
const QUICKLY = { params: { [constants.BROTLI_PARAM_QUALITY]: 6 } }

/** Reads and compresses all files of the page, by name. They have some 100 kB together. */
export async function readPage(folder = OWN_FOLDER): Promise<ReadonlyMap<string, PageFile>> {
  const files = new Map<string, PageFile>()
  for (const name of await readdir(folder)) {
    const type = TYPES[extname(name)]
    if (type === undefined) continue
    const content = await readFile(join(folder, name))
    const [br, gzipped] = await Promise.all([promisify(brotliCompress)(content, QUICKLY), promisify(gzip)(content)])
    const hash = createHash('sha256').update(content).digest('base64url').slice(0, 16)
    files.set(name, { type, content, br, gzip: gzipped, etag: `"${hash}"`, isFixed: /-[A-Z0-9]{8}\.\w+$/.test(name) })
  }
  return files
}
