import { Args, Flags } from '@cluster/cli'
import type { PinRequest } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { asUsageError } from '../../add/version.ts'
import { pathArgument, pinOptionsArgument, requiredArgument } from '../../arguments.ts'
import { ClientError } from '../../client-error.ts'
import { addWaitFlags, pinByCidFlags, pinOptionFlags } from '../../flags.ts'
import { noteFollowing, visibleVersions } from '../../following.ts'
import { printList } from '../../format/table.ts'
import { versionFormat, withReasons } from '../../format/versions.ts'
import {
  currentPin,
  distinctPins,
  isVersion,
  type Named,
  nameAdvice,
  nonePinned,
  type PinWithStatus,
  quoted,
  requestsNamed,
  requireNamed,
  resolveName,
  withStatus,
} from '../../pin-names.ts'
import { hiddenConsent, hiddenFlag, noteSites, requireCheckIfSite } from '../../publish/sites.ts'
import { requireAccounts } from '../../unknown-route.ts'
import { confirmKeep, yesFlag } from '../../versions/confirm-keep.ts'
import { waitForName } from '../../wait-for-name.ts'
import { BaseCommand, type Session } from '../base-command.ts'
import { requireReadScope, waitWithProgress } from './status-after.ts'

const { codec } = ROUTES.request.answer
export const nameOf = (name: string | undefined): string => requiredArgument(name, 'a name')
const { name: _, allocations: __, ...versionFlags } = pinOptionFlags

/** Every pin of a name is printed in the format of a request, with the fields that it lacks left empty. */
const printable = ({ id = '', account = '', ...pin }: PinWithStatus): PinRequest => ({ id, account, ...pin })

export class PinSet extends BaseCommand {
  static override summary = 'Make a CID the current version of a named pin'
  static override description = `
This command pins a new version under a name, for example for each deployment of
a data set. An older version is unpinned only once --keep newer ones are pinned.
To roll back, set the name to an older CID. --keep and the replication stay as
they were, unless you give them. Other pins of the CID are left alone. Versions
need raft.

With --follow, each later change of an IPNS name or a DNSLink becomes a version
too, until you set the name without --follow, or remove its newest version.

To upload a version, use "add --name NAME --keep N", or "publish" for a website.

$ ipfs-cluster-ctl pin set dataset $CID --keep 3 --wait
$ ipfs-cluster-ctl pin set mirror /ipns/docs.example.org --follow
$ ipfs-cluster-ctl cat dataset/README.md
$ ipfs-cluster-ctl pin versions dataset`
  static override argsUsage = '<name> <CID|Path>'
  static override args = { name: Args.string(), path: Args.string() }
  static override strict = true
  static override flags = {
    keep: Flags.integer({ min: 1, description: 'Number of pinned versions to keep. Default: as before, or 1' }),
    ...yesFlag,
    follow: Flags.boolean({ description: 'Also pin the future versions of /ipns/KEY or /ipns/DOMAIN' }),
    ...pinByCidFlags,
    ...versionFlags,
    ...hiddenFlag,
    ...addWaitFlags,
    wait: Flags.boolean({ char: 'w', description: 'Wait until the new version is pinned' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(PinSet)
    const name = nameOf(args.name)
    const given = pinOptionsArgument(flags, this.now())
    const options = { ...given, metadata: { ...given.metadata, ...hiddenConsent(flags.hidden) } }
    const session = await this.session(flags)
    const { client, out } = session
    const { path } = await resolveName(session, args.path ?? '', pathArgument)
    if (flags.wait) await requireReadScope(session, '--wait')
    const { keep, yes, follow: follows } = flags
    await requireCheckIfSite(session, name)
    const versions = await visibleVersions(session, name)
    const consent = await confirmKeep(versions, { keep, yes, cid: path.replace(/^\/ipfs\//, '') })
    const version = await requireAccounts(client.setNamedPin(name, path, options, { keep, follows, ...consent })).catch(
      asUsageError,
    )
    if (!follows) noteFollowing(versions[0], 'no longer follows')
    noteFollowing(version, 'follows')
    await noteSites(session, version)
    const latest = flags.wait ? await waitForName(session, version, flags['wait-timeout']) : version
    await printList(out, versionFormat(session), (print) => print(latest))
  }
}

/** The versions of a named pin, newest first. Throws ClientError if there are none. */
export async function requireVersions(session: Session, name: string): Promise<readonly PinRequest[]> {
  const { versions } = await requestsNamed(session, name)
  if (versions.length > 0) return versions
  const advice = await nameAdvice(session, [name])
  if (advice !== undefined) throw new ClientError('', `${quoted(name)} has no versions\n${advice}`)
  throw new ClientError('', `${quoted(name)} has no versions. Fix: create one with "publish" or "pin set"`)
}

async function newestPinned(session: Session, { name, pins }: Named): Promise<PinWithStatus> {
  for (const [i, pin] of pins.entries())
    if ((await withStatus(session, pin)).status === 'pinned')
      return withStatus(session, currentPin({ name, pins: pins.slice(i) }))
  throw nonePinned(name)
}

async function newestOncePinned(session: Session, named: Named, timeoutMs: number): Promise<PinWithStatus> {
  const request = named.pins[0]?.request
  if (request !== undefined) return waitForName(session, request, timeoutMs)
  const version = await withStatus(session, currentPin(named))
  const { cid, mode, replicationFactorMin: minimum } = version
  await waitWithProgress(session.client, { cid, mode, target: 'pinned', minimum, timeoutMs })
  return { ...version, status: 'pinned' }
}

abstract class NameCommand extends BaseCommand {
  static override argsUsage = '<name>'
  static override args = { name: Args.string() }
  static override strict = true
}

export class PinGet extends NameCommand {
  static override summary = 'Print the CID of the newest pin with a name'
  static override description = `
This command prints the CID of the newest version that has not failed. With
--enc=json it prints the whole version. Errors go to standard error.

$ CID=$(ipfs-cluster-ctl pin get --pinned website)`
  static override flags = {
    pinned: Flags.boolean({ description: 'Also skip the versions that are not pinned yet' }),
    ...addWaitFlags,
    wait: Flags.boolean({
      char: 'w',
      exclusive: ['pinned'],
      description: 'Wait until the newest version is pinned, and fail if it fails',
    }),
  }
  protected override readonly printsValue = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(PinGet)
    const name = nameOf(args.name)
    const session = await this.session(flags)
    const named = await requireNamed(session, name)
    const version = flags.wait
      ? await newestOncePinned(session, named, flags['wait-timeout'])
      : await (flags.pinned ? newestPinned(session, named) : withStatus(session, currentPin(named)))
    session.out.value(printable(version), codec, ({ cid }) => cid)
  }
}

export class PinVersions extends NameCommand {
  static override summary = 'List all pins with a name, newest first'
  static override description = `
Each version is listed with the rules of --keep that keep it.
"get CID" downloads a version, and "pin rm NAME --cid CID" removes it.`
  static override flags = { quiet: Flags.boolean({ char: 'q', description: 'Print only the CIDs' }) }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(PinVersions)
    const name = nameOf(args.name)
    const session = await this.session(flags)
    const named = await requireNamed(session, name)
    const versions = named.pins.filter(isVersion).flatMap(({ request }) => request ?? [])
    const format = flags.quiet
      ? { codec, text: ({ cid }: PinRequest) => cid, columns: undefined }
      : withReasons(versionFormat(session), versions)
    await printList(session.out, format, async (print) => {
      for (const pin of distinctPins(named)) await print(printable(await withStatus(session, pin)))
    })
    if (!flags.quiet) noteFollowing(versions[0], 'follows')
  }
}
