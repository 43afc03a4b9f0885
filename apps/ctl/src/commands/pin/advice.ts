/** Commands that change or remove pins, printed so that they can be pasted. */

import { ADMIN_ACCOUNT, isUnsetTime, type Pin, type PinRequest, PinType, pinViews } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { pathArgument } from '../../arguments.ts'
import { ClientError } from '../../client-error.ts'
import { shellWord } from '../../format/shell.ts'
import { type Named, quoted, resolveName } from '../../pin-names.ts'
import { allRequests } from '../../request-pages.ts'
import { type GlobalFlags, type Session, withoutCredentials } from '../base-command.ts'

const CONNECTION_FLAGS = ['host', 'context', 'account', 'https', 'no-check-certificate', 'force-http'] as const
const SECRET_FLAGS = { token: 'TOKEN', 'basic-auth': 'USER:PASSWORD', secret: 'SECRET' } as const

/**
 * The program with the connection flags that the user gave. Without them, a pasted command could remove the pin of
 * another cluster or account. Secrets are replaced with placeholders.
 */
export function commandPrefix(flags: GlobalFlags, isGiven: (flag: string) => boolean): string {
  const words = ['ipfs-cluster-ctl']
  // A variable may have been set for this command only. Either flag overrides both variables.
  const { IPFS_CLUSTER_HOST: host, IPFS_CLUSTER_CONTEXT: context } = process.env
  const fromVariable = isGiven('host') || isGiven('context') ? undefined : (host && 'host') || (context && 'context')
  for (const flag of CONNECTION_FLAGS.filter((each) => isGiven(each) || each === fromVariable)) {
    const value = flag === 'host' ? withoutCredentials(flags.host) : flags[flag]
    if (typeof value === 'string') words.push(`--${flag}`, shellWord(value))
    else if (value) words.push(`--${flag}`)
  }
  for (const [flag, placeholder] of Object.entries(SECRET_FLAGS))
    if (isGiven(flag)) words.push(`--${flag}`, placeholder)
  return words.join(' ')
}

/** A pin that holds the CID of a version, and is no version itself. */
interface OtherPin extends Pick<Pin, 'mode' | 'name'> {
  readonly expires: boolean
  /** The arguments that remove it, and nothing else. */
  readonly removal: string
}

async function otherPinsOf({ client }: Session, { account, cid }: PinRequest): Promise<readonly OtherPin[]> {
  if (account !== ADMIN_ACCOUNT)
    return (await Array.fromAsync(allRequests(client, { cids: [cid] })))
      .filter((request) => request.account === account && request.keep === undefined)
      .map(({ id, mode, name, expiresAt }) => ({
        mode,
        name,
        expires: expiresAt !== undefined,
        removal: `requests rm ${shellWord(id)}`,
      }))
  const pin = await client.allocation(cid).catch((err: unknown) => {
    if (!(err instanceof RestError && err.code === 'PIN_NOT_FOUND')) throw err
  })
  const own = pin && pinViews(pin).own
  // The named pin relies on the shards of sharded content, so their pin cannot be removed before it.
  if (own?.type !== PinType.data) return []
  return [{ mode: own.mode, name: own.name, expires: !isUnsetTime(own.expireAt), removal: `pin rm ${shellWord(cid)}` }]
}

/** A pin with a name of its own is wanted for itself, so no advice removes it. */
const isUploadFor = (name: string) => (pin: OtherPin) => pin.name === '' || pin.name === name

/** Says how to remove the pins that would keep the content of a version after its release. */
export async function otherPinHint(session: Session, version: PinRequest, ctl: string): Promise<string | undefined> {
  const found = await otherPinsOf(session, version).catch((err: unknown) => {
    // The version is set, also if the token may not read.
    if (!(err instanceof RestError)) throw err
    return []
  })
  // A direct version does not hold what a recursive pin does.
  const lasting = found.filter(({ expires, mode }) => !expires && (version.mode === 'recursive' || mode === 'direct'))
  const [first] = lasting
  if (first === undefined) return undefined
  const uploads = lasting.filter(isUploadFor(version.name))
  if (uploads.length === 0) return `This CID is also pinned as ${quoted(first.name)}, which --keep does not release.`
  // Until it is pinned, a version can still fail and be released, for example for exceeding a quota.
  const name = `${version.name.startsWith('-') ? '-- ' : ''}${shellWord(version.name)}`
  const wait = version.status === 'pinned' ? '' : `${ctl} pin get --wait ${name} && `
  return [
    'This CID has another pin, such as that of its upload, which --keep does not release.',
    `To leave the content to ${quoted(version.name)} and its options, remove that pin:`,
    ...uploads.map(({ removal }) => `  ${wait}${ctl} ${removal}`),
  ].join('\n')
}

/** Says how to remove the pins that have a name. */
export async function removalAdvice(session: Session, named: Named, ctl: string): Promise<string> {
  const { name, versions, others, requestIds } = named
  const refusal = `${quoted(name)} is a name, and nothing was removed.`
  if (versions.length === 0) {
    // An account's `pin rm` would also remove its requests for the CID that have other names.
    const [command, targets] = requestIds.length === 0 ? ['pin rm', others] : ['requests rm', requestIds]
    return `${refusal} To remove its pin:\n  ${ctl} ${command} ${targets.map(shellWord).join(' ')}`
  }
  const lines = [
    `${refusal} To remove the named pin with all its versions:`,
    `  ${ctl} requests rm ${versions.map(({ id }) => shellWord(id)).join(' ')}`,
  ]
  const removals = new Set<string>()
  for (const version of versions)
    for (const { removal } of (await otherPinsOf(session, version)).filter(isUploadFor(name)))
      removals.add(`  ${ctl} ${removal}`)
  if (removals.size > 0)
    lines.push('Other pins, such as those of uploads, then still hold its content. To remove them too:', ...removals)
  return lines.join('\n')
}

/**
 * Returns the path that `pin add` or `pin update` is to pin. Throws ClientError for the name of a pin, since pinning
 * its CID again would replace that name, and all other options.
 */
export async function pathToPin(session: Session, text: string): Promise<string> {
  const { path, named } = await resolveName(session, text, pathArgument)
  if (named === undefined || text.slice(named.name.length).replaceAll('/', '') !== '') return path
  if (named.versions.length > 0) throw useSet(named)
  const command = `pin add --name ${shellWord(named.name)} ${shellWord(named.others[0] ?? '')}`
  const why = `${quoted(named.name)} is pinned already, and pinning it again replaces all its options`
  throw new ClientError('', `${why}. Fix: run this command with every option that the pin should have: ${command}`)
}

export const useSet = ({ name }: Named): ClientError =>
  new ClientError('', `${quoted(name)} is a named pin. Fix: change it with: pin set ${shellWord(name)} CID`)
