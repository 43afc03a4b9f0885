import { errorText } from '@cluster/interface'
import { KuboConnector } from '@cluster/ipfs-connector'
import { silentLogger, systemClock } from '@cluster/runtime'
import type { ServiceConfig } from '../config/schema.ts'

const TIMEOUT_MS = 5_000

/** Returns why a Kubo daemon does not respond, or the empty string if it does. */
export async function kuboProblem(config: NonNullable<ServiceConfig['ipfs_connector']['ipfshttp']>): Promise<string> {
  const connector = new KuboConnector({ config, clock: systemClock, log: silentLogger })
  try {
    return (await connector.id({ signal: AbortSignal.timeout(TIMEOUT_MS) })).error
  } catch (err) {
    return errorText(err)
  } finally {
    await connector.stop()
  }
}
