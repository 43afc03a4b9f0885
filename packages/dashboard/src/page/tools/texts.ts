import type { GcProgress } from '@cluster/interface'
import { bytes, count } from '../../format.ts'

const pins = (n: number) => count(n, 'pin', 'pins')
const peers = (n: number) => count(n, 'peer', 'peers')
const blocksOf = (n: number, size: number | undefined) =>
  `${count(n, 'block', 'blocks')}${size === undefined ? '' : ` (${bytes(size)} freed)`}`

export const toolTexts = {
  title: 'Tools',
  running: (seconds: number) => `Running for ${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`,
  backup: {
    title: 'Backup',
    text: 'Saves all pins with their names and options, but not their content. ipfs-cluster-ctl restore reads the file.',
    start: 'Download backup',
    received: (size: string) => `${size} received.`,
    done: (n: number, size: string, file: string) => `The backup is complete: ${pins(n)}, ${size}, in ${file}.`,
    failed: 'The backup failed, and no file was saved.',
    cancelled: 'Cancelled. No file was saved.',
    truncated: 'the response ended before the last line of the backup',
  },
  verify: {
    title: 'Verify',
    text: 'Each peer reads blocks from its disk and checks their hashes. Missing and corrupt blocks are fetched from other peers.',
    full: 'Read every block, which can take hours, instead of a few blocks from each of up to 1,000 pins',
    start: 'Verify',
    progress: (done: number, all: number) => `${done} of ${peers(all)} finished.`,
    clean: (n: number, isFull: boolean) =>
      `No fault was found on ${peers(n)}${isFull ? '' : ' in the sample, which has left blocks unread'}.`,
    partlyRead: (n: number) => `${count(n, 'pin was', 'pins were')} not read in full.`,
    unclean: (n: number, all: number) => `${n} of ${peers(all)} had faults or could not be fully checked.`,
    failed: 'The verification did not finish.',
    cancelled: 'Cancelled before all peers had finished.',
    read: (n: number, blocks: number, size: string) =>
      `${pins(n)}, ${count(blocks, 'block', 'blocks')} read (${size}).`,
    faults: (n: number) => `${count(n, 'fault', 'faults')} found.`,
    repairing: 'It is being repaired from an intact replica.',
    noCopy: 'No reachable peer has an intact replica: start a peer that has one, or add the content again.',
    malformed: (n: number) => `${count(n, 'pin has', 'pins have')} malformed files.`,
    unchecked: (n: number) => `${pins(n)} could not be checked.`,
    pending: (n: number) => `${count(n, 'pin is', 'pins are')} still being pinned.`,
  },
  gc: {
    title: 'Garbage collection',
    text: 'Deletes unpinned content from IPFS, on one peer after the other. Each peer pauses pinning and uploads meanwhile. The files of an embedded node shrink once a quarter of one is unused, or sooner on a full disk.',
    start: 'Collect garbage',
    confirmTitle: 'Collect garbage on all peers?',
    confirm: 'Unpinned content is deleted, unless History shows it as kept. This cannot be undone.',
    starting: 'Starting…',
    progress: (name: string, done: number, all: number, blocks: number) =>
      `Running on ${name}. ${done} of ${peers(all)} finished, ${count(blocks, 'block', 'blocks')} removed.`,
    interrupted: 'the response ended before the last peer had finished',
    done: (blocks: number, n: number, size?: number) => `Removed ${blocksOf(blocks, size)} on ${peers(n)}.`,
    incomplete: (n: number) => `It failed on ${peers(n)}.`,
    removed: ({ removed, freedBytes, unusedBytes, heldBytes }: GcProgress) =>
      `Removed ${blocksOf(removed, freedBytes)}.${unusedBytes ? ` Removed blocks still take ${bytes(unusedBytes)} of the disk.` : ''}${heldBytes ? ` About ${bytes(heldBytes)} stay for the grace period.` : ''}`,
    failed: 'The garbage collection did not finish. Some peers may have run it.',
    cancelled: 'Cancelled. Some peers may have collected their garbage already.',
  },
  rebalance: {
    title: 'Rebalance',
    text: 'Moves pins to underloaded peers, such as new ones. A replica is dropped only once the new one exists.',
    plan: 'Show plan',
    start: 'Start rebalance',
    stop: 'Stop rebalance',
    planned: (n: number) => (n === 0 ? 'Nothing to move.' : `${pins(n)} will move.`),
    everywhere: 'Nothing to move. Every peer stores everything, so another peer adds no space.',
    progress: (moved: number, left: number) => `${pins(moved)} moved, ${left.toLocaleString('en')} remaining.`,
    done: (moved: number) => `The rebalance has finished: ${pins(moved)} moved.`,
    share: (now: number, planned: number) => `${pins(now)} → ${planned.toLocaleString('en')}`,
    interrupted: 'the response ended before the last move',
    planFailed: 'Cannot compute the plan.',
    failed:
      'No more progress is reported. The rebalance may still be running: show the plan, then start it to follow it, or stop it.',
    cancelled: 'Stopped. Moves that had begun are completed.',
  },
  unreachable: 'The peer is unreachable.',
  outcomes: { ok: 'OK', warn: 'Incomplete', bad: 'Faults', error: 'Failed' },
  others: (n: number) => count(n, 'more peer', 'more peers'),
} as const
