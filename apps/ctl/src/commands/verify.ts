import { Args, Flags } from '@cluster/cli'
import type { CidText, ReplicaHealth } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import type { RestClient } from '@cluster/rest-api/client'
import { EXIT, SilentExit } from '../client-error.ts'
import { checkText, isClean, replicaShortage, replicaShortages } from '../format/check.ts'
import { resolveCid } from '../pin-names.ts'
import { isUnknownRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

export class Verify extends BaseCommand {
  static override summary = 'Check that the pinned content is intact in IPFS'
  static override description = `
Each peer compares its allocated pins with the pins in its IPFS node, reads blocks
from disk, and verifies their hashes. Missing and corrupt blocks are fetched from other
peers; "status" shows the progress. Up to 20 damaged files are named for each item.
It also decodes the blocks, and names the files that are malformed, with the fix.

With a CID, every block of that item is read. Without one, a sample is read: the blocks
on one path through each of about 1,000 items. With --full, every block of every item is
read, which can take hours.

Unless --local is given, it then reports pins that are under-replicated or unavailable.
Pins that are added while it runs are ignored.

The exit code is 1 if a fault was found, a pin is malformed or under-replicated, or
something could not be checked: a peer was unreachable, a pin is still being pinned, or its
codec or hash function is not supported.`
  static override argsUsage = '[CID|Name]'
  static override args = { cid: Args.string() }
  static override flags = {
    full: Flags.boolean({ description: 'read every block of every item' }),
    local: Flags.boolean({ description: 'check only the contacted peer' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Verify)
    const session = await this.session(flags)
    const { client, out } = session
    const cid = args.cid === undefined ? undefined : await resolveCid(session, args.cid)
    const options = { isWhole: flags.full, local: flags.local, ...(cid !== undefined && { cid }) }
    let [isOk, isSample] = [true, false]
    let counted: ReplicaHealth | undefined
    for await (const check of client.verify(options)) {
      isOk &&= isClean(check)
      isSample ||= Boolean(check.partlyRead)
      counted = check.replicas
      await out.item(check, ROUTES.verify.answer.codec, checkText)
    }
    if (isSample && !out.isJson) process.stderr.write('This was a sample. To read every block, add --full.\n')
    const shortage = flags.local ? undefined : await shortageOf(client, cid, counted)
    // With JSON output, report under-replication on stderr, so that stdout contains only the per-peer results.
    if (shortage !== undefined && out.isJson) process.stderr.write(`${shortage}\n`)
    else if (shortage !== undefined) out.line(shortage)
    if (!isOk || shortage !== undefined) throw new SilentExit(EXIT.client)
  }
}

/** Describes any under-replication. Undefined if there is none, or if the contacted peer does not count replicas. */
async function shortageOf(
  client: RestClient,
  cid: CidText | undefined,
  counted?: ReplicaHealth,
): Promise<string | undefined> {
  if (cid !== undefined) {
    const { replicas } = await client.status(cid)
    return replicas && replicaShortage(cid, replicas)
  }
  try {
    return replicaShortages(counted ?? (await client.replicaHealth()))
  } catch (err) {
    if (isUnknownRoute(err)) return undefined
    throw err
  }
}
