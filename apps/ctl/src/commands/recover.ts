import { Args, Flags } from '@cluster/cli'
import type { GlobalPinInfo } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { RestError } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import { impliedWaitFlag } from '../flags.ts'
import { countOf } from '../format/human.ts'
import { statusText } from '../format/text.ts'
import { resolveCids } from '../pin-names.ts'
import { StatusLine } from '../status-line.ts'
import { busyPeers, hasFailed, noteSkipped, waitForOutcome } from '../wait.ts'
import { BaseCommand } from './base-command.ts'

export class Recover extends BaseCommand {
  static override summary = 'Recover tracked items in error state'
  static override description = `
This command asks Cluster peers to retry pinning or unpinning CIDs in error state,
usually because the request to IPFS has failed.

It returns once the retries are queued: "status" shows their outcome. Without an
argument, it recovers all CIDs, which may take a long time.

With CIDs and --wait, it waits until the retries have ended and prints their
outcome, and the exit code is 0 only if no peer reports an error. Unreachable
peers are skipped if the pin is replicated without them.`
  static override argsUsage = '[CID|Name]...'
  static override args = { cid: Args.string() }
  static override flags = {
    local: Flags.boolean({ description: 'recover only on the contacted peer' }),
    wait: Flags.boolean({ char: 'w', description: 'wait for the outcome of the retries of the given CIDs' }),
    'wait-timeout': impliedWaitFlag,
    'no-wait': Flags.boolean({ description: 'do not wait (the default); overrides --wait and --wait-timeout' }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(Recover)
    const { local, 'wait-timeout': timeoutMs = 0 } = flags
    const waits = !flags['no-wait'] && (flags.wait || flags['wait-timeout'] !== undefined)
    if (waits && argv.length === 0) {
      if (flags.wait) throw new ClientError('recovering', '--wait needs a CID or a name')
      // Scripts may already pass this flag without a CID.
      process.stderr.write('warning: --wait-timeout is ignored without a CID or a name: "status" shows the outcome\n')
    }
    const session = await this.session(flags)
    const { client, out } = session
    const { codec } = ROUTES.recoverAll.answer
    if (argv.length === 0) return out.stream(client.recoverAll({ local }), codec, statusText)
    const cids = await resolveCids(session, argv)
    // All retries start before the first wait. A request that fails is reported when its turn comes.
    const started = new Map<string, Promise<GlobalPinInfo>>()
    const start = (cid: string) => started.get(cid) ?? client.recover(cid, { local })
    for (const cid of waits ? cids : []) {
      const request = start(cid)
      started.set(cid, request)
      // Without a response, the peer would fail all other requests too.
      if (
        await request.then(
          () => false,
          (err: unknown) => err instanceof RestError && err.status === 0,
        )
      )
        break
    }
    let failed = 0
    await this.forEach(cids, async (cid) => {
      let info = await start(cid)
      if (waits && busyPeers(info) > 0) {
        const line = new StatusLine()
        const show = (busy: number) => line.show(`waiting for ${countOf(busy, 'peer')}`)
        info = await waitForOutcome(client, { cid, local, timeoutMs }, show).finally(() => line.clear())
      }
      out.value(info, codec, statusText)
      if (!waits) return
      // The response to a retry does not say whether the pin is replicated.
      const { replication } = info.replication || local ? info : await client.status(cid)
      const outcome = { ...info, ...(replication && { replication }) }
      if (hasFailed(outcome)) failed++
      else noteSkipped(outcome)
    })
    if (failed > 0)
      throw new ClientError('recovering', `${countOf(failed, 'CID')} still in error state: see "pin explain"`)
  }
}
