import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** Matches the package directory of a bundled file. */
const PACKAGE = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/
const LICENCE = /^(licen[cs]e|copying|notice)/i

export const NOTICES = 'THIRD-PARTY-NOTICES.txt'

/** Returns a package's name, version and full licence text. Throws if it declares no licence. */
export async function noticeOf(folder: string): Promise<string> {
  const manifest: { name: string; version: string; license?: string } = JSON.parse(
    await readFile(join(folder, 'package.json'), 'utf8'),
  )
  const files = (await readdir(folder)).filter((file) => LICENCE.test(file)).sort()
  if (manifest.license === undefined && files.length === 0) throw new Error(`${folder} does not declare a licence`)
  const texts = await Promise.all(files.map((file) => readFile(join(folder, file), 'utf8')))
  return [
    `${manifest.name} ${manifest.version} (${manifest.license ?? 'see below'})`,
    ...texts.map((text) => text.trim()),
  ].join('\n\n')
}

/**
 * Writes the licence texts of all bundled packages to a file. Most of these licences require their text to be
 * distributed with the code.
 */
export async function writeNotices(files: readonly string[], folder: string): Promise<void> {
  const packages = new Set(files.flatMap((file) => PACKAGE.exec(file)?.[0] ?? []))
  const notices = await Promise.all([...packages].map(noticeOf))
  await writeFile(join(folder, NOTICES), `${[...new Set(notices)].sort().join(`\n\n${'-'.repeat(80)}\n\n`)}\n`)
}
