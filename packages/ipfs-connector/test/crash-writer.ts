import { pinOf } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { stream, tree } from '@cluster/ipfs-connector/testing'
import { systemClock } from '@cluster/runtime'
import { MemoryLogger } from '@cluster/testkit'

/** Adds and pins trees until the test kills it, printing each tree's number once it is pinned. */
const config = embeddedConfig.parse({
  folder: process.argv[2],
  listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'],
})
const node = new EmbeddedConnector({ config, clock: systemClock, log: new MemoryLogger() })
await node.start()
for (let i = 0; ; i++) {
  const { root, blocks } = tree(`crash ${i}`, 20)
  await node.blockPut(stream(blocks))
  await node.pin(pinOf(root))
  process.stdout.write(`${i}\n`)
}
