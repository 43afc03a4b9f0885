/** Finds the stored content that `publish --stored` names. The peer checks it for private files. */

import { posix } from 'node:path'
import { problemsText } from '@cluster/importer/disk'
import { type CidText, type ContentEntry, LEVELS_MAX, privacyOf } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { fileNameOf, objectArgument, requireObject } from '../objects.ts'
import { quoted, resolveContent } from '../pin-names.ts'
import { unlessGone } from '../unless-gone.ts'
import { checkRuleFiles, type Directory, HEADERS, REDIRECTS, RULE_BYTES_MAX, type RuleCheck } from './rule-files.ts'

export interface StoredContent {
  readonly cid: CidText
  /** The name of the file or folder. Empty if it has none. */
  readonly name: string
  readonly isFolder: boolean
  /** False if the content is inside a pin. */
  readonly isPin: boolean
  readonly isObject?: true
  readonly rules: RuleCheck
}

async function describe({ client }: Session, path: string) {
  const list = async (isRecursive: boolean) => {
    const listed: ContentEntry[] = []
    for await (const entry of client.folder(path, { isRecursive, includesSelf: true })) {
      // The peer refuses to publish this, and the rest of its paths could fill the memory.
      if (entry.name.split('/').length > LEVELS_MAX) break
      listed.push(entry)
    }
    return listed
  }
  const top = await list(false)
  // Only the rules are compared with all files.
  const [root, ...below] = top.some(({ name }) => name === REDIRECTS) ? await list(true) : top
  const entries: Directory['entries'] = below.map(({ name, isFolder, target }) => ({
    path: name,
    kind: isFolder ? 'directory' : target === undefined ? 'file' : 'symbolic link',
  }))
  const isFile = (name: string) => entries.some((entry) => entry.path === name && entry.kind === 'file')
  const read = async (name: string) =>
    isFile(name)
      ? Buffer.concat(await Array.fromAsync(client.cat(`${path}/${name}`, { length: RULE_BYTES_MAX })))
      : undefined
  const rules = checkRuleFiles({ entries, redirects: await read(REDIRECTS), headers: await read(HEADERS) })
  return { cid: root?.cid ?? '', isFolder: root?.isFolder ?? false, rules }
}

/** The peer gets only the CID at the end of a path, so it cannot judge the names on the way. */
function refuseSecrets(text: string, names: readonly string[]): void {
  if (names.some((each) => privacyOf(each) === 'secret'))
    throw new ClientError('', `${quoted(text)} may hold secrets, and is never published`)
}

/** Finds the content of a name, a CID, a path below one, or an object. Throws ClientError. */
export async function storedContent(session: Session, text: string): Promise<StoredContent> {
  const objectName = objectArgument(text)
  if (objectName !== undefined) {
    refuseSecrets(text, objectName.key.split('/'))
    const object = await requireObject(session.client, objectName)
    const rules = checkRuleFiles({ entries: [], redirects: undefined, headers: undefined })
    return { cid: object.cid, name: fileNameOf(object), isFolder: false, isPin: false, isObject: true, rules }
  }
  const { path: given, named } = await resolveContent(session, text)
  const path = posix.normalize(given)
  const [namespace, root = '', ...below] = path.split('/').filter(Boolean)
  const pin = namespace === 'ipfs' ? await session.client.allocation(root).catch(unlessGone) : undefined
  if (pin === undefined) throw new ClientError(`reading ${quoted(text)}`, 'no pin has that CID')
  if (pin.mode === 'direct')
    throw new ClientError('', `only the root block of ${quoted(text)} is pinned. Fix: pin all of it with "pin add"`)
  refuseSecrets(text, [named?.name ?? pin.name, ...below])
  const name = below.length > 0 ? posix.basename(path) : (named?.name ?? pin.name)
  const { cid, isFolder, rules } = await describe(session, path)
  if (rules.problems.size > 0)
    throw new ClientError(
      '',
      `nothing was published: ${problemsText(rules.problems)}. Fix: correct that in a copy from "get", and publish the copy`,
    )
  const isPin = below.length === 0
  return { cid: isPin ? root : cid, name, isFolder, isPin, rules }
}
