import { Args, Flags } from '@cluster/cli'
import type { ContentEntry } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { requiredArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { treeAt } from '../download/tree.ts'
import { distinctPins, quoted, resolveContent } from '../pin-names.ts'
import { requireRoute } from '../unknown-route.ts'
import { contentOf } from '../versions/read.ts'
import { BaseCommand, type Session } from './base-command.ts'

const MARKS = { added: '+', removed: '-', modified: 'M', metadata: 'U' } as const

export class Diff extends BaseCommand {
  static override summary = 'List the paths that differ between two versions'
  static override description = `
With one name, this command compares its previous version with its newest. A path
can follow the name, as in documents/taxes. With two arguments, it compares the
first with the second. Each line starts with a mark:

  +  added
  -  removed
  M  the content, or the target of a symlink, has changed
  U  only the permissions or the time have changed

The peer compares CIDs, and reads nothing that the two have in common. So a file
that was added again with another chunker or kind of leaves can count as changed.
The exit code is 0 whether or not they differ.`
  static override argsUsage = '<CID|Path|Name> [CID|Path|Name]'
  static override args = { first: Args.string(), second: Args.string() }
  static override strict = true
  static override flags = {
    at: Flags.string({
      helpValue: 'TIME',
      description: 'start from the version of this time, as in "get": what has changed since 2026-12-24, or 3d',
    }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Diff)
    const first = requiredArgument(args.first, 'a name, or two CIDs, paths or names')
    const session = await this.session(flags)
    const [base, path] =
      args.second === undefined && flags.at === undefined
        ? await lastTwoVersions(session, first)
        : [(await contentOf(session, first, flags)).path, (await resolveContent(session, args.second ?? first)).path]
    await requireRoute('cannot compare directories', printChanges(session, base, path))
  }
}

async function printChanges({ client, out }: Session, base: string, path: string): Promise<void> {
  for await (const entry of treeAt(client, path, { base }))
    if (entry.change !== undefined) await out.item(entry, ROUTES.folder.answer.codec, changeText)
}

const changeText = ({ change = 'modified', name, isFolder }: ContentEntry): string =>
  `${MARKS[change]}  ${name}${isFolder ? '/' : ''}`

/** Returns the paths in the version before the one that `get` would read, and in that one. */
async function lastTwoVersions(session: Session, text: string): Promise<readonly [string, string]> {
  const { path, named } = await resolveContent(session, text)
  const fix = 'Fix: give a second CID, path or name to compare it with'
  if (named === undefined) throw new ClientError('', `${quoted(text)} is not the name of a pin. ${fix}`)
  const [, , newest, ...names] = path.split('/')
  const pins = distinctPins(named)
  const previous = pins
    .slice(pins.findIndex(({ cid }) => cid === newest) + 1)
    .find(({ request }) => request?.status !== 'failed')
  if (previous === undefined) throw new ClientError('', `${quoted(named.name)} has no earlier version. ${fix}`)
  return [['/ipfs', previous.cid, ...names].join('/'), path]
}
