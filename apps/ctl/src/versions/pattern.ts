import { posix } from 'node:path'
import { normalized } from '@cluster/interface'
import ignore from 'ignore'

/** Without case and accents, so that composed and decomposed names are equal too. Upper case has no final sigma. */
const folded = (text: string): string =>
  normalized(normalized(text.toUpperCase(), 'NFD').replace(/[\u0300-\u036f]/g, ''))

/**
 * Returns the test for a pattern of `find`. It takes a path in the backup `name`, in which that of a folder ends with a
 * slash. A pattern also matches literally, since file names can contain brackets and stars.
 */
export function matcherOf(pattern: string, name: string): (path: string) => boolean {
  const top = folded(`/${name}/`)
  const typed = folded(pattern.replace(/^\.\//, '/'))
  // The shell has expanded ~/Documents/a, and the backup knows only the last of those folders.
  const wanted = typed.startsWith('/') ? typed.slice(Math.max(typed.indexOf(top), 0)) : typed
  const glob = /[*?[]/.test(wanted)
    ? ignore({ ignorecase: false, allowRelativePaths: true }).add(`**/${wanted.replace(/^\//, '')}`)
    : undefined
  return (path) => {
    const text = wanted.includes('/') ? top + folded(path) : folded(posix.basename(path || name))
    return text.includes(wanted) || (text !== '' && glob?.ignores(text.replace(/^\//, '')) === true)
  }
}
