/** Where a backup comes from. The peer accepts a name's versions only from one source. */

import { createHmac } from 'node:crypto'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { isLocal } from '../sources.ts'

const MACHINE_ID = '/etc/machine-id'

/** `HOST:PATH`. `earlier` is the source of the name, if the user has given that name. */
export function sourceOf(path: string, earlier?: string): string {
  if (!isLocal(path)) return `${hostname()}:-`
  const source = `${hostname()}:${resolve(path)}`
  // A nightly dump often has the date in its file name.
  const isSibling = earlier !== undefined && dirname(earlier) === dirname(source)
  if (!isSibling) return source
  const isFolder = (at: string) => statSync(at, { throwIfNoEntry: false })?.isDirectory()
  return isFolder(path) || isFolder(join(dirname(path), basename(earlier))) ? source : earlier
}

/** Tells apart machines with one host name. machine-id(5) asks programs to reveal only a keyed hash of the ID. */
export function machineMark(): string | undefined {
  const id = existsSync(MACHINE_ID) ? readFileSync(MACHINE_ID, 'utf8').trim() : ''
  return id === '' ? undefined : createHmac('sha256', id).update('ipfs-cluster-ctl').digest('hex').slice(0, 16)
}
