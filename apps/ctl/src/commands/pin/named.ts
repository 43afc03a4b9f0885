import { Args, Flags } from '@cluster/cli'
import type { PinRequest } from '@cluster/interface'
import { ROUTES } from '@cluster/rest-api/contract'
import { pathArgument, pinOptionsArgument, requiredArgument } from '../../arguments.ts'
import { ClientError } from '../../client-error.ts'
import { addWaitFlags, pinByCidFlags, pinOptionFlags } from '../../flags.ts'
import { requestText } from '../../format/accounts.ts'
import { currentVersion, requestsNamed, resolveName } from '../../pin-names.ts'
import { requireAccounts } from '../../unknown-route.ts'
import { waitForRequest } from '../../wait.ts'
import { BaseCommand, type Session } from '../base-command.ts'
import { commandPrefix, otherPinHint } from './advice.ts'
import { requireReadScope } from './status-after.ts'

const { codec } = ROUTES.request.answer
export const nameOf = (name: string | undefined): string => requiredArgument(name, 'a name')
const { name: _, allocations: __, ...versionFlags } = pinOptionFlags

export class PinSet extends BaseCommand {
  static override summary = 'Make a CID the current version of a named pin'
  static override description = `
This command pins a new version under a name, for example for each deployment of
a data set. An older version is released only once --keep newer ones are pinned.
To roll back, set the name to an older CID. Each account has its own names, and
the administrators share theirs. Named pins need raft.

For a website, use "publish", which uploads a directory, sets the name and
prints the URL.

An upload has a pin of its own, which --keep does not release. Let that pin
expire, so that only the name holds the content:

$ CID=$(ipfs-cluster-ctl add -r -Q --keep-existing --expire-in 1h data)
$ ipfs-cluster-ctl pin set dataset $CID --keep 3 --wait
$ ipfs-cluster-ctl cat dataset/README.md
$ ipfs-cluster-ctl pin versions dataset`
  static override argsUsage = '<name> <CID|Path>'
  static override args = { name: Args.string(), path: Args.string() }
  static override strict = true
  static override flags = {
    keep: Flags.integer({ min: 1, description: 'Number of pinned versions to keep. Default: as before, or 1' }),
    ...pinByCidFlags,
    ...versionFlags,
    ...addWaitFlags,
    wait: Flags.boolean({ char: 'w', description: 'Wait until the new version is pinned' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(PinSet)
    const name = nameOf(args.name)
    const options = pinOptionsArgument(flags, this.now())
    const session = await this.session(flags)
    const { client, out } = session
    const { path } = await resolveName(session, args.path ?? '', pathArgument)
    if (flags.wait) await requireReadScope(session, '--wait')
    const version = await requireAccounts(client.setNamedPin(name, path, options, { keep: flags.keep }))
    const latest = flags.wait ? await waitForRequest(client, version, flags['wait-timeout']) : version
    out.value(latest, codec, requestText)
    const hint = await otherPinHint(
      session,
      latest,
      commandPrefix(flags, (flag) => this.isGiven(flag)),
    )
    if (hint !== undefined) process.stderr.write(`${hint}\n`)
  }
}

/** The versions of a named pin, newest first. Throws ClientError if there are none. */
export async function requireVersions(session: Session, name: string): Promise<readonly PinRequest[]> {
  const { account, versions } = await requestsNamed(session, name)
  if (versions.length > 0) return versions
  throw new ClientError(
    '',
    `account "${account}" has no named pin ${JSON.stringify(name)}. Fix: create it with "pin set"`,
  )
}

abstract class NameCommand extends BaseCommand {
  static override argsUsage = '<name>'
  static override args = { name: Args.string() }
  static override strict = true
}

export class PinGet extends NameCommand {
  static override summary = 'Print the current CID of a named pin'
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
    const versions = await requireVersions(session, name)
    const [newest] = versions
    const version =
      flags.wait && newest !== undefined
        ? await waitForRequest(session.client, newest, flags['wait-timeout'])
        : currentVersion(name, flags.pinned ? versions.filter(({ status }) => status === 'pinned') : versions)
    session.out.value(version, codec, ({ cid }) => cid)
  }
}

export class PinVersions extends NameCommand {
  static override summary = 'List the versions of a named pin, newest first'
  static override description = 'To remove a version, pass the ID in its first column to "requests rm".'
  static override flags = { quiet: Flags.boolean({ char: 'q', description: 'Print only the CIDs' }) }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(PinVersions)
    const name = nameOf(args.name)
    const session = await this.session(flags)
    for (const version of await requireVersions(session, name))
      await session.out.item(version, codec, flags.quiet ? ({ cid }) => cid : requestText)
  }
}
