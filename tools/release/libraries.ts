import { existsSync } from 'node:fs'
import { copyFile, mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'

/** The shared libraries that Node needs on Linux, besides libc. */
const NAMES = ['libstdc++.so.6', 'libgcc_s.so.1', 'libatomic.so.1']

/**
 * For each platform, the Debian directories and packages that provide them: the native ones first,
 * then the cross-compilation ones. The first package has the licence of all.
 */
const SOURCES: Readonly<Record<string, readonly (readonly [folder: string, ...packages: string[]])[]>> = {
  'linux-x64': [
    ['/usr/lib/x86_64-linux-gnu', 'libstdc++6', 'libatomic1'],
    ['/usr/x86_64-linux-gnu/lib', 'libstdc++6-amd64-cross', 'libatomic1-amd64-cross'],
  ],
  'linux-arm64': [
    ['/usr/lib/aarch64-linux-gnu', 'libstdc++6', 'libatomic1'],
    ['/usr/aarch64-linux-gnu/lib', 'libstdc++6-arm64-cross', 'libatomic1-arm64-cross'],
  ],
}

/**
 * Copies the libraries for systems that lack them, each into a directory of its name, and returns their licence text.
 * If the build machine lacks one, this only prints a warning, since every distribution has packages of them.
 */
export async function copyLibraries(platform: string, to: string): Promise<readonly string[]> {
  const sources = SOURCES[platform] ?? []
  const found = sources.find(([folder]) => NAMES.every((name) => existsSync(join(folder, name))))
  if (found === undefined) {
    const wanted = sources.map(([, ...packages]) => packages.join(' and ')).join(', or ')
    console.warn(
      `${platform}: ${NAMES.join(', ')} are not bundled, so the target system must provide them. To bundle them, install Debian's ${wanted}`,
    )
    return []
  }
  const [folder, name] = found
  for (const file of NAMES) {
    await mkdir(join(to, file), { recursive: true })
    await copyFile(join(folder, file), join(to, file, file))
  }
  const texts = [`/usr/share/doc/${name}/copyright`, '/usr/share/common-licenses/GPL-3'].map((path) =>
    readFile(path, 'utf8'),
  )
  return [
    `${NAMES.join(', ')}: unmodified from Debian; the sources are in its gcc package\n\n${(await Promise.all(texts)).join('\n\n')}`,
  ]
}
