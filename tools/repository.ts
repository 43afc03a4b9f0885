import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ignore from 'ignore'

const ROOT = join(import.meta.dirname, '..')

/** `folder` is empty or ends with a slash. `isIgnoredAbove` applies the `.gitignore` files of its parents. */
function filesBelow(folder: string, isIgnoredAbove: (path: string) => boolean): string[] {
  const file = join(ROOT, folder, '.gitignore')
  const rules = existsSync(file) ? ignore().add(readFileSync(file, 'utf8')) : undefined
  const isIgnored = (path: string) => isIgnoredAbove(path) || rules?.ignores(path.slice(folder.length)) === true
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}${entry.name}${entry.isDirectory() ? '/' : ''}`
    if (entry.name === '.git' || isIgnored(path)) return []
    return entry.isDirectory() ? filesBelow(path, isIgnored) : [path]
  })
}

/** The paths of all files that `.gitignore` does not exclude. Unit tests cannot ask git, since they start no process. */
export const REPOSITORY_FILES: readonly string[] = filesBelow('', () => false).sort()
