import { Args } from '@cluster/cli'
import type { ContentEntry } from '@cluster/interface'
import { ROUTES } from '@cluster/rest-api/contract'
import { requiredArgument } from '../arguments.ts'
import { humanBytes } from '../format/human.ts'
import { resolvePath } from '../pin-names.ts'
import { requireRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

export class Ls extends BaseCommand {
  static override summary = 'List the entries of a directory'
  static override description = `
This command prints the type, size, CID and name of each entry. A file lists
itself. The size of a directory includes everything below it. With --json, sizes
are in bytes.

The peer reads one block per entry for its type and size, except for raw entries:
files of one block that were added with --cid-version 1 or --raw-leaves.

To list the pins of the cluster, use "pin ls".`
  static override argsUsage = '<CID|Path|Name>'
  static override args = { path: Args.string() }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Ls)
    const text = requiredArgument(args.path, 'a CID, a path or a name. To list the pins, use "pin ls"')
    const session = await this.session(flags)
    const { client, out } = session
    const path = await resolvePath(session, text)
    // Go peers and release 0.0.0 lack the route.
    await requireRoute(
      'cannot list directories',
      out.stream(client.folder(path), ROUTES.folder.answer.codec, entryText),
    )
  }
}

/** The columns have fixed widths and the name comes last, so that each entry can be printed as it arrives. */
const entryText = ({ isFolder, size, cid, name }: ContentEntry): string =>
  `${isFolder ? 'dir ' : 'file'}  ${humanBytes(size).padStart(7)}  ${cid}  ${name}`
