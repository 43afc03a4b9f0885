import { Readable, type Writable } from 'node:stream'
import { errorText } from '@cluster/interface'
import { newerBackupWarnings } from '@cluster/runtime/backup-format'
import { openRereadable } from '@cluster/runtime/rereadable'
import type { Session } from '../commands/base-command.ts'
import { during } from '../failure.ts'
import { Prompt } from '../prompt.ts'
import { applicableEndings, importState, judgeImport, trailerOfImport } from './import.ts'
import { copiesOf, endingLines } from './known-endings.ts'
import { peerIdsIn } from './peer-ids.ts'
import { restoreRemovals } from './stored-state.ts'
import { withStoppedPeer } from './with-peer.ts'

const QUESTION = 'The pinset (state) of this peer will be replaced. Continue? [y/n]:'
const IMPORTING = 'importing state'

export interface ImportCommand {
  session: Session
  /** Undefined to read from standard input. */
  file: string | undefined
  replicationFactorMin: number
  replicationFactorMax: number
  /** Comma-separated peers. */
  allocations: string
  allowEmpty: boolean
  allowsPublicBackups?: boolean
  say(text: string): void
  input: Readable
  output: Pick<Writable, 'write'>
}

export async function runImport(command: ImportCommand): Promise<void> {
  const { session, file, allowEmpty, allowsPublicBackups, say, output } = command
  const prompt = new Prompt(command.input, output)
  try {
    await withStoppedPeer(session, say, async (peer) => {
      const { logger } = session
      const overrides = {
        replicationFactorMin: command.replicationFactorMin,
        replicationFactorMax: command.replicationFactorMax,
        allocations: await peerIdsIn(
          command.allocations,
          { config: peer.config, logger },
          (item, err) => `Incorrect Usage: --allocations: "${item}" is not a peer id: ${errorText(err)}`,
        ),
      }
      const print = (lines: readonly string[]) => lines.map((line) => output.write(`${line}\n`))
      const isConfirmed = async () => session.force || prompt.confirm(QUESTION)
      const copies = await copiesOf(peer, logger)
      // The answer comes before the pins, so standard input can be judged only after the question.
      const isStdin = file === undefined || file === '/dev/stdin'
      if (isStdin) {
        if (!session.force) print(newerBackupWarnings(copies.backups))
        if (!(await isConfirmed())) return
        output.write('reading from stdin, Ctrl-D to finish\n')
      }
      const open = () => openRereadable(isStdin ? '-' : file, () => Readable.from(prompt.rest()))
      // A new peer reads its input only once, and so need not spool it.
      await using source = isStdin && copies.all.length === 0 ? undefined : await during('reading import file', open)
      const judged =
        source && copies.all.length > 0 ? await during(IMPORTING, () => judgeImport(copies, source)) : undefined
      if (judged) print([...endingLines(judged.endings), ...judged.warnings])
      const endings = judged && (await during(IMPORTING, async () => applicableEndings(peer, judged.endings)))
      if (!isStdin && !(await isConfirmed())) return
      const trailer = source && (await during(IMPORTING, () => trailerOfImport(source)))
      await during(IMPORTING, () => restoreRemovals(peer, [trailer, ...copies.backups], logger))
      const [input, name] = source ? [source.read(), source.name] : [prompt.rest(), 'stdin']
      const request = { peer, input, name, overrides, allowEmpty, allowsPublicBackups, endings, logger }
      const count = await during(IMPORTING, () => importState(request))
      logger.info(`${count} pins read from ${name}`)
      logger.info('state successfully imported.  Make sure all peers have consistent states')
    })
  } finally {
    await prompt.close()
  }
}
