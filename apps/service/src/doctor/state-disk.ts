import { diskSpaceOf } from '@cluster/core'
import { formatBytes } from '@cluster/runtime/text'
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { type Finding, fail, failed, pass, warn } from './finding.ts'

const SUBJECT = 'state disk'
const FIX = 'free space on that disk. If IPFS shares it, unpin content and run `ipfs-cluster-ctl ipfs gc`'

export async function checkStateDisk(config: ServiceConfig): Promise<Finding> {
  const { path } = modeOf(config).folder
  try {
    const { free, reserve, isLow } = await diskSpaceOf(path)
    const text = `${formatBytes(free)} free for ${path}, with a reserve of ${formatBytes(reserve)}`
    if (isLow) return fail(SUBJECT, `${text}: the peer refuses new pins`, FIX)
    return free < 2 * reserve ? warn(SUBJECT, text, FIX) : pass(SUBJECT, text)
  } catch (err) {
    return failed(SUBJECT, err)
  }
}
