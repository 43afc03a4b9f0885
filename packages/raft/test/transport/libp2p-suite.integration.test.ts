import { systemClock } from '@cluster/runtime'
import { MemoryLogger } from '@cluster/testkit'
import { transportSuite } from '../../src/testing/transport-suite.ts'
import { Libp2pTransport } from '../../src/transport/libp2p.ts'
import { nodes, type TestNode } from './nodes.ts'

let running: TestNode[] = []

/** A transport that also stops its libp2p node, so that its connections close. */
class HostedTransport extends Libp2pTransport {
  readonly #node: TestNode

  constructor(node: TestNode) {
    super({ ...node, clock: systemClock, logger: new MemoryLogger() })
    this.#node = node
  }

  override async stop(): Promise<void> {
    await super.stop()
    await this.#node.libp2p.stop()
  }
}

transportSuite({
  name: 'Libp2pTransport',
  create: async (count) => {
    running = await nodes(count)
    return running.map((node) => ({ id: node.id, transport: new HostedTransport(node) }))
  },
  destroy: async () => {
    for (const { libp2p } of running) await libp2p.stop()
  },
})
