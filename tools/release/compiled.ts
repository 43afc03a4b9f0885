import { readdir, readFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { standardTexts } from '../build/notices.ts'

const BINARY = /\.(node|wasm|dylib|so(\.\d+)*)$/

/** A library in a binary. Its licence is in a file of the package, or is a standard one. */
type Library = { readonly name: string } & (
  | { readonly file: string }
  | { readonly license: string; readonly copyright: string }
)

/**
 * The libraries that each package compiles into its binaries. The licence of a package does not cover them, and only
 * its build files tell what they are. So each version needs an entry.
 */
const LIBRARIES: Readonly<Record<string, readonly Library[]>> = {
  'classic-level@3.0.0': [
    { name: 'LevelDB', file: 'deps/leveldb/leveldb-1.20/LICENSE' },
    { name: 'Snappy', file: 'deps/snappy/snappy/COPYING' },
  ],
  'sodium-native@5.4.0': [
    { name: 'libsodium', license: 'ISC', copyright: '2013-2026 Frank Denis' },
    { name: 'libjstl', license: 'Apache-2.0', copyright: 'the authors of libjstl' },
    { name: 'libnapish', license: 'Apache-2.0', copyright: '2026 Holepunch Inc' },
    { name: 'PBKDF2', file: 'extensions/pbkdf2/pbkdf2.h' },
  ],
  'koffi@3.6.0': [
    { name: 'node-addon-api', file: 'vendor/node-addon-api/LICENSE.md' },
    { name: 'node-api-headers', file: 'vendor/node-api-headers/LICENSE' },
  ],
  // The binaries of koffi.
  '@koromix/koffi-linux-arm64@3.6.0': [],
  '@koromix/koffi-linux-x64@3.6.0': [],
}

/** Returns the notices of the libraries in a package's binaries. Throws if it has binaries, but no entry. */
export async function compiledNoticesOf(folder: string): Promise<readonly string[]> {
  const { name, version }: { name: string; version: string } = JSON.parse(
    await readFile(join(folder, 'package.json'), 'utf8'),
  )
  const libraries = LIBRARIES[`${name}@${version}`]
  const binary = (await readdir(folder, { recursive: true })).find((path) => BINARY.test(path))
  if (libraries === undefined && binary !== undefined)
    throw new Error(
      `the licences of the code in ${name}/${binary} are unknown. Fix: list the libraries that ${name}@${version} compiles in ${relative('.', import.meta.filename)}`,
    )
  const notices = (libraries ?? []).map(async (library) => {
    const title = `${library.name}, compiled into ${name} ${version}`
    if ('license' in library)
      return [`${title} (${library.license})\n\nCopyright ${library.copyright}`, ...standardTexts(library.license)]
    const text = await readFile(join(folder, library.file), 'utf8')
    // In a header file, the licence is the first comment.
    return [`${title}\n\n${(library.file.endsWith('.h') ? text.slice(0, text.indexOf('*/') + 2) : text).trim()}`]
  })
  return (await Promise.all(notices)).flat()
}
