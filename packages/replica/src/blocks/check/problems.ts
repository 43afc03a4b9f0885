import { formatGoDuration } from '@cluster/interface'
import type { ScrubSettings } from '@cluster/peer-kit'
import type { ScrubRecord } from './record.ts'

/** How long the `corrupt_blocks` alert lasts after the latest lost block. */
const CORRUPT_ALERT_MS = 86_400_000

/** Why this peer does not verify all its blocks once per interval, and the fix. `usedBytes` is the size of its IPFS. */
export function whyBehind(
  { scrub, last }: ScrubRecord,
  { intervalMs, bytesPerSecond }: ScrubSettings,
  { now, usedBytes }: { now: number; usedBytes: number },
): string | undefined {
  if (scrub?.retriedAt !== undefined) {
    const pins = scrub.skipped === 1 ? '1 pin' : `${scrub.skipped} pins`
    return `The scrub is incomplete, because IPFS failed to read ${pins}. Search the peer's log for "cannot read a pin", and remove the cause`
  }
  if (intervalMs === 0) return undefined
  const interval = `scrub_interval (${formatGoDuration(intervalMs)})`
  const bytes = Math.max(usedBytes, scrub?.bytes ?? 0, last?.bytes ?? 0)
  const needed = Math.ceil((bytes * 1_000) / intervalMs)
  if (needed > bytesPerSecond)
    return `At ${bytesPerSecond} bytes per second, a scrub takes longer than ${interval}. Raise scrub_bytes_per_second above ${needed}, or lengthen the interval`
  if (scrub !== undefined && now - scrub.startedAt > intervalMs)
    return `The current scrub began more than ${interval} ago. Check that IPFS is up and its disk is fast enough, or lengthen the interval`
  return undefined
}

/** Describes the recent loss of blocks, if there was one. */
export function recentLoss({ corruptAt }: ScrubRecord, now: number): string | undefined {
  if (corruptAt === undefined || Math.abs(now - corruptAt) >= CORRUPT_ALERT_MS) return undefined
  return 'IPFS has lost blocks in the last 24 hours. Check the disk of the IPFS repository, and drain the peer if the disk is failing'
}
