import { open } from 'node:fs/promises'
import type { Readable, Writable } from 'node:stream'
import { ClusterError, errorText } from '@cluster/interface'
import type { Session } from '../commands/base-command.ts'
import { during } from '../failure.ts'
import { Prompt } from '../prompt.ts'
import { importState } from './import.ts'
import { peerIdsIn } from './peer-ids.ts'
import { withStoppedPeer } from './with-peer.ts'

const READ_BYTES = 512 * 1024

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
      const question = 'The pinset (state) of this peer will be replaced. Continue? [y/n]:'
      if (!session.force && !(await prompt.confirm(question))) return
      const opened = file === undefined ? undefined : await during('reading import file', () => openFile(file))
      const input = opened ?? prompt.rest()
      if (file === undefined) output.write('reading from stdin, Ctrl-D to finish\n')
      const name = file ?? 'stdin'
      const request = { peer, input, name, overrides, allowEmpty, allowsPublicBackups, logger }
      const count = await during('importing state', () => importState(request)).finally(() => opened?.destroy())
      logger.info(`${count} pins read from ${name}`)
      logger.info('state successfully imported.  Make sure all peers have consistent states')
    })
  } finally {
    await prompt.close()
  }
}

/** Opens the input file. Call this before changing any state, and call it only once, because the file may be a pipe. */
async function openFile(file: string): Promise<Readable> {
  try {
    const opened = await open(file)
    if (!(await opened.stat()).isDirectory()) return opened.createReadStream({ highWaterMark: READ_BYTES })
    await opened.close()
  } catch (err) {
    throw new ClusterError('BAD_REQUEST', { why: errorText(err) }, { cause: err })
  }
  throw new ClusterError('BAD_REQUEST', { why: `${file} is a directory` })
}
