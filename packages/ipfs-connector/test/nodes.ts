import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Clock } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { MemoryLogger, systemClock } from '@cluster/testkit'
import { onTestFinished } from 'vitest'

/** Creates a directory that is removed after the test. */
export const tempFolder = async (): Promise<string> => {
  const folder = await mkdtemp(join(tmpdir(), 'embedded-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  return folder
}

/** Limits the size of the files that this process can write. */
export const limitFiles = (bytes: string) =>
  promisify(execFile)('prlimit', ['--pid', String(process.pid), `--fsize=${bytes}:unlimited`])

/** Starts an embedded node that is stopped after the test. */
export const startNode = async (
  folder: string,
  config: Record<string, unknown> = {},
  clock: Clock = systemClock,
  onDoubt = () => {},
): Promise<EmbeddedConnector> => {
  const node = new EmbeddedConnector({
    config: embeddedConfig.parse({ folder, listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'], ...config }),
    clock,
    log: new MemoryLogger(),
    onDoubt,
  })
  onTestFinished(() => node.stop())
  await node.start()
  return node
}
