import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { EntryType, FileStorage, silentLogger } from '@cluster/raft'
import { checkRecords } from '@cluster/testkit'

/**
 * Reads the logs of a stopped group. Throws unless each command in them is `command`, and a quorum has at least as many
 * as were acknowledged. The other nodes may lag.
 */
export async function checkLogs(folder: string, ids: readonly string[], command: Buffer, acknowledged: number) {
  const counts: number[] = []
  for (const id of ids) counts.push(await commandsIn(join(folder, id), id, command))
  if (counts.filter((count) => count >= acknowledged).length <= ids.length / 2)
    throw new Error(`${acknowledged} commands were acknowledged, but the logs have ${counts.join(', ')}`)
}

async function commandsIn(folder: string, nodeId: string, command: Buffer): Promise<number> {
  const storage = new FileStorage({ folder, nodeId, logger: silentLogger })
  await using stack = new AsyncDisposableStack()
  const { entries } = await storage.open()
  stack.defer(() => storage.close())
  const snapshot = await storage.newestSnapshot()
  stack.defer(() => snapshot?.close())
  const commands = entries.filter(
    ({ type, index }) => type === EntryType.command && index > (snapshot?.meta.index ?? 0),
  )
  const read = commands.values().map(({ data }, n) => [n, Buffer.from(data)] as const)
  await checkRecords(folder, { count: commands.length, at: () => command }, read)
  // The snapshot of a `Counter` is its count.
  return commands.length + (snapshot ? Number(await text(snapshot.read())) : 0)
}
