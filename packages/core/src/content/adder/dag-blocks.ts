import { walkDag } from '@cluster/connector-kit'
import type { Block, CidText } from '@cluster/interface'
import { decodableLinks } from '@cluster/peer-kit'
import { Channel } from '@cluster/runtime'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import { blockReader } from './dag-check.ts'
import type { Job } from './job.ts'

/** Reads the DAGs of an upload from whichever peers have their blocks. Throws BAD_REQUEST if no peer has one of them. */
export async function* dagBlocks(job: Job, roots: readonly CidText[]): AsyncGenerator<Block> {
  const ended = new AbortController()
  const signal = AbortSignal.any([job.signal, ended.signal])
  const read = blockReader(job, signal)
  const blocks = new Channel<Block>(1)
  let bytes = 0
  let turn = Promise.resolve()
  const walk = async () => {
    for (const root of roots.map(parseCid)) {
      const visit = async (cid: CID) => {
        const data = await read(cid)
        bytes += data.length
        job.owner?.assertFits(bytes)
        if (cid === root || isIdentity(cid)) return data
        turn = turn.then(() => blocks.push({ cid: cid.toString(), data }))
        await turn
        return data
      }
      await walkDag({ root, depth: -1, signal, visit, links: decodableLinks })
      // A peer takes the last block of a stream for its root.
      await blocks.push({ cid: root.toString(), data: await read(root) })
    }
  }
  walk().then(
    () => blocks.close(),
    (err: unknown) => blocks.close(err ?? new Error('failed')),
  )
  try {
    yield* blocks
  } finally {
    ended.abort()
  }
}
