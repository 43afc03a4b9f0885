import {
  MemoryDisk,
  MemoryNetwork,
  MemoryStorage,
  RaftNode,
  type Request,
  silentLogger,
  systemClock,
  systemRandom,
} from '@cluster/raft'
import { expect, it, onTestFinished } from 'vitest'
import { LastIndexes } from '../../src/start/last-index.ts'

const nothing = {
  appliedIndex: () => 0,
  apply: async () => [],
  skipTo: () => undefined,
  snapshot: () => Promise.reject(new Error('none')),
  restore: async () => undefined,
}

/** Starts a server of a new raft group that has no quorum. */
async function initialServer(network: MemoryNetwork): Promise<RaftNode> {
  const surroundings = { clock: systemClock, random: systemRandom, logger: silentLogger }
  const storage = new MemoryStorage(new MemoryDisk())
  const id = 'founder'
  const node = new RaftNode(
    { storage, transport: network.transport(id), stateMachine: nothing, ...surroundings },
    { id },
  )
  await node.bootstrap({ servers: [id, 'away'].map((server) => ({ id: server, suffrage: 'voter' })) })
  await node.start()
  onTestFinished(() => node.stop())
  return node
}

it('the probe returns the last log index of a peer without side effects', async () => {
  const network = new MemoryNetwork()
  const node = await initialServer(network)
  const go = network.transport('go')
  const asked: Request[] = []
  go.onRequest(async (request) => {
    asked.push(request)
    const { id, from, to } = request
    return {
      type: 'append-response',
      id,
      from: to,
      to: from,
      term: 3,
      success: false,
      lastIndex: 7,
      noRetryBackoff: false,
    }
  })
  const transport = network.transport('asking')
  await Promise.all([go.start(), transport.start()])
  const last = new LastIndexes('asking', transport)

  expect(await last.ask('founder')).toBe(1)
  expect(node.status()).toMatchObject({ leader: undefined, lastIndex: 1 })
  expect(await last.ask('go')).toBe(7)
  expect(asked).toMatchObject([{ type: 'append', term: 0, entries: [] }])
  expect(await last.ask('nobody')).toBeUndefined()

  const unanswered = last.ask('go')
  last.end()
  expect(await unanswered).toBeUndefined()
  expect(await last.ask('go')).toBeUndefined()
})
