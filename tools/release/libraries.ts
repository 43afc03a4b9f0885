import { existsSync } from 'node:fs'
import { copyFile, mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'

/** The shared libraries that Node needs on Linux, besides libc. */
const NAMES = ['libstdc++.so.6', 'libgcc_s.so.1']

/**
 * For each platform, the Debian directories and packages that provide libstdc++ and libgcc: the native package first,
 * then the cross-compilation package.
 */
const SOURCES: Readonly<Record<string, readonly (readonly [folder: string, name: string])[]>> = {
  'linux-x64': [
    ['/usr/lib/x86_64-linux-gnu', 'libstdc++6'],
    ['/usr/x86_64-linux-gnu/lib', 'libstdc++6-amd64-cross'],
  ],
  'linux-arm64': [
    ['/usr/lib/aarch64-linux-gnu', 'libstdc++6'],
    ['/usr/aarch64-linux-gnu/lib', 'libstdc++6-arm64-cross'],
  ],
}

/**
 * Copies libstdc++ and libgcc for systems that only have libc, and returns their licence text. If the build machine
 * lacks the libraries, this only prints a warning, since nearly every Linux system has its own copies.
 */
export async function copyLibraries(platform: string, to: string): Promise<readonly string[]> {
  const sources = SOURCES[platform] ?? []
  const found = sources.find(([folder]) => NAMES.every((name) => existsSync(join(folder, name))))
  if (found === undefined) {
    const wanted = sources.map(([, name]) => name).join(' or ')
    console.warn(
      `${platform}: ${NAMES.join(' and ')} are not bundled, so the target system must provide them. To bundle them, install Debian's ${wanted}`,
    )
    return []
  }
  const [folder, name] = found
  await mkdir(to)
  for (const file of NAMES) await copyFile(join(folder, file), join(to, file))
  const texts = [`/usr/share/doc/${name}/copyright`, '/usr/share/common-licenses/GPL-3'].map((path) =>
    readFile(path, 'utf8'),
  )
  return [
    `${NAMES.join(', ')}: unmodified from Debian; the sources are in its gcc package\n\n${(await Promise.all(texts)).join('\n\n')}`,
  ]
}
