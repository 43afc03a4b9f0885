import { setTimeout } from 'node:timers/promises'
import { Args, Flags } from '@cluster/cli'
import type { Moves as Status } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { ClientError, EXIT } from '../client-error.ts'
import { countOf } from '../format/human.ts'
import { movesText, pausedText, progressText } from '../format/moves.ts'
import { bytesOf } from '../quota-flags.ts'
import { requireRoute } from '../unknown-route.ts'
import { type ProgressView, watch } from '../watch.ts'
import { BaseCommand } from './base-command.ts'

const POLL_MS = 1_000

/** Go peers lack the routes for moves. */
const requireMoves = <T>(call: Promise<T>): Promise<T> => requireRoute('cannot report, pause or limit moves', call)

const VIEW: ProgressView<Status> = {
  line: ({ copying, waiting, surplus, ...progress }) =>
    `copying ${countOf(copying.pins, 'pin')}, ${waiting.pins} waiting${surplus ? `, ${surplus.pins} with a surplus` : ''}${progressText(progress)}`,
  notices: (moves) => [moves.waiting.pins > 0 ? pausedText(moves) : ''],
  isFinal: ({ copying, waiting, surplus }) => copying.pins + waiting.pins === 0 && surplus === undefined,
}

async function* untilDone(status: () => Promise<Status>): AsyncIterable<Status> {
  for (;;) {
    const startedAt = performance.now()
    const moves = await status()
    yield moves
    if (VIEW.isFinal(moves)) return
    // With many pins, a request keeps the peer busy for a while.
    await setTimeout(Math.max(POLL_MS, performance.now() - startedAt))
  }
}

export class Moves extends BaseCommand {
  static override summary = 'show, pause or limit the copying of pins between peers'
  static override description = `
This command prints what the cluster is copying in the background for repairs, drains,
removals and rebalancing, what waits, and how long that will take. It also counts the
surplus replicas that are dropped once the remaining ones were read.

With --watch, the exit code is 4 if the copying has ended, but pins still need a copy.`
  static override flags = {
    watch: Flags.boolean({ description: 'show the progress until nothing is left to copy or to drop' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Moves)
    const { client, out } = await this.session(flags)
    const status = () => requireMoves(client.moves())
    out.value(await (flags.watch ? watch(untilDone(status), VIEW) : status()), ROUTES.moves.answer.codec, movesText)
    if (!flags.watch) return
    const counts = await client.replicaHealth()
    const { underReplicated, unavailable } = counts.faults ?? counts
    if (underReplicated === 0) return
    const advice =
      unavailable > 0
        ? `No reachable peer holds ${unavailable} of them: start the peers that are off, and run the command again`
        : 'If a peer has just joined, run the command again'
    throw new ClientError(
      'watching the moves',
      `nothing is being copied, but replicas are missing for ${countOf(underReplicated, 'pin')}. ${advice}. Otherwise, see "status --under-replicated"`,
      EXIT.warning,
    )
  }
}

export class MovesPause extends BaseCommand {
  static override summary = 'start no further copies, not even repairs'
  static override description = `
Copies that have started are completed. New pins and "recover CID" are not affected. The
pause lasts until "moves resume", also across restarts, and raises the alert moves_paused.`
  static override strict = true

  async run(): Promise<void> {
    const { client } = await this.session((await this.parse(MovesPause)).flags)
    await requireMoves(client.movesPause())
  }
}

export class MovesResume extends BaseCommand {
  static override summary = 'end a pause'
  static override strict = true

  async run(): Promise<void> {
    const { client } = await this.session((await this.parse(MovesResume)).flags)
    await requireMoves(client.movesResume())
  }
}

export class MovesLimit extends BaseCommand {
  static override summary = 'limit the bytes that the cluster copies per second'
  static override description = `
The limit is an average for the whole cluster: each pin is copied at full speed, and the
next one waits accordingly. It also applies to repairs, and survives restarts.

$ ipfs-cluster-ctl moves limit 10MB
$ ipfs-cluster-ctl moves limit off`
  static override argsUsage = '<size> | off'
  static override args = { size: Args.string() }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(MovesLimit)
    const { size = '' } = args
    const limit = size === 'off' ? undefined : bytesOf(size.replace(/\/s$/, ''))
    if (limit !== undefined && !(Number.isSafeInteger(limit) && limit > 0))
      throw new ClientError('', `expected a size per second, such as 10MB, or off, but got ${JSON.stringify(size)}`)
    const { client } = await this.session(flags)
    await requireMoves(client.movesLimit(limit))
  }
}
