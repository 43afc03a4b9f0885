import { Flags } from '@cluster/cli'
import type { PeerId, RepoGc } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import type { RestClient } from '@cluster/rest-api/client'
import { ClientError } from '../../client-error.ts'
import { escapeForTerminal, escapeStrings } from '../../format/escape.ts'
import { freedText } from '../../format/freed.ts'
import { countOf } from '../../format/human.ts'
import { gcText } from '../../format/text.ts'
import { waitNotice } from '../../wait-notice.ts'
import { BaseCommand } from '../base-command.ts'

const DELAYS = 'A collection waits for peers that do not respond ("health" names them) and, with Kubo, for running pins'
const COLLECTING = `waiting for the peers to collect garbage, one after the other. ${DELAYS}`
const COLLECTING_HERE = `waiting for the peer to collect garbage. ${DELAYS}`

export class IpfsGc extends BaseCommand {
  static override summary = 'run garbage collection on IPFS repos of cluster peers'
  static override description = `
This command will instruct current Cluster peers to run "repo gc" on their
respective IPFS daemons, one after the other, and prints the bytes that each
has freed. If stdout is not a terminal, it gets the removed blocks, and the
bytes go to stderr.

Removed content is deleted at once, and "undo" cannot bring it back. Only that
of a bulk removal stays for its grace period, or until "history --purge".
With cluster.auto_gc, embedded nodes free space without this command, after
the grace period.

The blocks of a pin that has no confirmed replica are kept, since they may be
all that is left of it. --force deletes them too. In an embedded node, it also
deletes those below an unreadable block of any pin if no peer supplies that
block, and erases all deleted blocks from the pack files.

The exit code is 0 only if no peer reports an error. A peer that is down for
maintenance is skipped.`
  static override flags = {
    local: Flags.boolean({ description: 'collect only on the contacted peer' }),
    force: Flags.boolean({ description: 'also delete the blocks of pins that have no confirmed replica' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(IpfsGc)
    const { client, out } = await this.session(flags)
    const all = await waitNotice(flags.local ? COLLECTING_HERE : COLLECTING)(
      client.repoGc({ local: flags.local, isForced: flags.force }),
    )
    const showsSummary = process.stdout.isTTY && !out.isJson
    if (!showsSummary) out.value(all, ROUTES.repoGc.answer.codec, gcText)
    const excused = !flags.local && all.some(({ error }) => error !== '') ? await downForMaintenance(client) : []
    const skipped = all.filter(({ peer, error }) => error !== '' && excused.includes(peer))
    if (skipped.length > 0)
      process.stderr.write(`warning: skipped peers that are down for maintenance: ${namesOf(skipped)}\n`)
    const results = skipped.length === all.length ? all : all.filter((result) => !skipped.includes(result))
    const measured = results.filter(({ freedBytes }) => freedBytes !== undefined)
    if (showsSummary) out.value(results, ROUTES.repoGc.answer.codec, freedText)
    else if (!out.isJson && measured.length > 0) process.stderr.write(`${freedText(escapeStrings(measured))}\n`)
    const failed = results.filter(({ error, keys }) => error !== '' || keys.some((key) => key.error !== ''))
    if (failed.length > 0) {
      throw new ClientError(
        'collecting garbage',
        `failed on ${failed.length} of ${countOf(results.length, 'peer')}: ${namesOf(failed)}`,
      )
    }
    const unforced = results.filter(({ isForced }) => flags.force && !isForced).map(({ peer }) => peer)
    if (unforced.length > 0)
      throw new ClientError(
        'collecting garbage',
        `--force had no effect on ${escapeForTerminal(unforced.join(', '))}. It needs this release on both that peer and the contacted one`,
      )
  }
}

const namesOf = (results: readonly RepoGc[]): string =>
  escapeForTerminal(results.map(({ peer, peername }) => peername || peer).join(', '))

/** If the contacted peer cannot tell, as a Go peer cannot, no failure is excused. */
async function downForMaintenance(client: RestClient): Promise<readonly PeerId[]> {
  const { peers } = await client.overview().catch(() => ({ peers: [] }))
  return peers.flatMap(({ peer, state, error, ipfsError }) =>
    state === 'maintenance' && (error || ipfsError) ? peer : [],
  )
}
