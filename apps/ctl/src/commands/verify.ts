import { Args, Flags } from '@cluster/cli'
import type { CidText } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { ROUTES } from '@cluster/rest-api/contract'
import { cidArgument } from '../arguments.ts'
import { Ended, EXIT } from '../client-error.ts'
import { checkText, isAllWell, replicaShortage, replicaShortages } from '../format/check.ts'
import { BaseCommand } from './base-command.ts'

export class Verify extends BaseCommand {
  static override summary = 'Check that IPFS holds what is pinned'
  static override description = `
This command has each peer compare the pins that are allocated to it with what its
IPFS holds, read blocks back from the disk, and compare them with their hashes.
What is missing or damaged is fetched from other peers: "status" shows how far that is.

With a CID, all of that item is read. Without one, some blocks of up to 1,000 items
are; with --full, every block of every item, which can take hours.

Unless --local is given, it then reports pins that are under-replicated or unavailable.

It ends with exit code 1 when something was wrong, when a pin has too few replicas, or
when something was not checked: a peer did not answer, a pin is still being pinned, or
its codec or hash function is not supported.`
  static override argsUsage = '[CID]'
  static override args = { cid: Args.string() }
  static override flags = {
    full: Flags.boolean({ description: 'read every block of every item' }),
    local: Flags.boolean({ description: 'check only the contacted peer' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Verify)
    const cid = args.cid === undefined ? undefined : cidArgument(args.cid)
    const { client, out } = await this.session(flags)
    const wanted = { isWhole: flags.full, local: flags.local, ...(cid !== undefined && { cid }) }
    let isWell = true
    for await (const check of client.verify(wanted)) {
      isWell &&= isAllWell(check)
      await out.item(check, ROUTES.verify.answer.codec, checkText)
    }
    const shortage = flags.local ? undefined : await shortageOf(client, cid)
    // With JSON, stdout has only the results of the peers.
    if (shortage !== undefined && out.isJson) process.stderr.write(`${shortage}\n`)
    else if (shortage !== undefined) out.line(shortage)
    if (!isWell || shortage !== undefined) throw new Ended(EXIT.client)
  }
}

/** Answers of a peer that does not count replicas. */
const NOT_SUPPORTED = [400, 404, 405]

/** Says which replicas are lacking. Undefined if none is, or if the contacted peer does not count them. */
async function shortageOf(client: RestClient, cid: CidText | undefined): Promise<string | undefined> {
  if (cid !== undefined) {
    const { replicas } = await client.status(cid)
    return replicas && replicaShortage(cid, replicas)
  }
  try {
    return replicaShortages(await client.replicaHealth())
  } catch (err) {
    if (err instanceof RestError && NOT_SUPPORTED.includes(err.status)) return undefined
    throw err
  }
}
