import { millisOf } from '@cluster/interface'
import { count, dateTime } from '../format.ts'

const pins = (n: number) => count(n, 'pin', 'pins')
const expiry = (at: bigint | undefined) =>
  at === undefined ? '' : `It expires on ${dateTime(millisOf(at))}: edit it to keep the content for longer.`

/** The strings of the pin pages, in addition to those in texts.ts. */
export const pinTexts = {
  inMaintenance: (n: number) => `${n} in maintenance`,
  list: {
    copy: (name: string) => `Copy CID of ${name}`,
    versions: (n: number) => count(n, 'version', 'versions'),
    versionsOf: (n: number, name: string) => `${count(n, 'version', 'versions')} of ${name}`,
    version: (name: string, date: string) => `${name} of ${date}`,
    more: 'Load more pins',
    export: 'Export CSV',
    exported: (n: number) => `Exported ${pins(n)}.`,
    first: (n: number) => `The first ${pins(n)} in this order`,
    unknownSizes: (n: number) => `${count(n, 'pin is', 'pins are')} listed last, because this peer knows no size yet.`,
    withoutObjects: 'The objects of the S3 API are in',
    showObjects: 'List their pins too',
    selectAll: 'Select all that match',
    tooMany: (max: number) => `More than ${pins(max)} match: narrow the search, or use "ipfs-cluster-ctl pin rm -"`,
  },
  peers: {
    maintenance: 'This peer is offline for maintenance, and keeps its replica.',
    unreachable: 'This peer or its IPFS node is unreachable.',
    attempts: (n: number) => count(n, 'attempt', 'attempts'),
    nextRetry: (when: string) => `next retry ${when}`,
    inSeconds: (n: number) => (n > 0 ? `in ${n} s` : 'is due'),
    showAll: (n: number) => `Show all ${count(n, 'peer', 'peers')}`,
    allocation: (why: string) => `Allocation: ${why}`,
    stored: (why: string, until: string | undefined) => `Still stored: ${why}${until ? `. That ends ${until}` : ''}.`,
    toFree: (how: string) => `To free the space: ${how}.`,
    showFewer: 'Show fewer peers',
    origins: "the pin's origins",
    recover: 'press Recover',
  },
  named: {
    versionOf: 'A version of',
    incomplete: (n: number) => `Only the first ${pins(n)} of this CID were searched for names.`,
    failed: 'Cannot tell whether this is a version of a named pin.',
    unpin:
      'Only the names below lose this content. If it is their current version, they and their sites then refer to an earlier one, if there is one.',
  },
  gateway: {
    title: 'Gateway',
    open: 'Open in a new tab',
    preview: 'Show in this page',
    frame: 'The content, as the gateway serves it',
    cid: 'By CID',
    site: (name: string) => `Site ${name}`,
    copy: (url: string) => `Copy ${url}`,
    failed: 'Cannot tell whether this peer has a gateway.',
    sitesFailed: 'Cannot tell which sites serve this content.',
    unusable: {
      off: () =>
        'This peer has no gateway. To open content in a browser, add the section api.gateway to its service.json, and restart it.',
      local: (url: string) =>
        `The gateway has the URL ${url}, which works only on the machine of this peer. Set its public URL in the section api.gateway of service.json.`,
      'same-origin': (url: string) =>
        `The gateway has the same origin as this dashboard, ${url}, so content could act in your name. Give the gateway another domain.`,
    },
  },
  marks: { savedFrom: 'Backup of', loss: 'Incomplete', resolvedFrom: 'Resolved from' },
  verify: {
    run: 'Verify',
    title: 'Verification',
    intact: (n: number, size: string) => `Intact on ${count(n, 'peer', 'peers')}: ${size} read.`,
    none: 'No replica was confirmed to be intact.',
    fault: (name: string) => `${name} found damage.`,
    repairing: (name: string) => `${name} found damage, and is repairing it.`,
    noCopy: (name: string) =>
      `${name} found damage, and no reachable peer has an intact replica. Start a peer that has one, or add the content again.`,
    malformed: (name: string) => `${name} found malformed files.`,
    pending: (name: string) => `${name} is still pinning it.`,
    incomplete: (name: string) => `${name} could not be checked completely.`,
  },
  form: {
    exists: (name: string, expireAt?: bigint) =>
      `This CID is already pinned as ${name}. That pin keeps its options. ${expiry(expireAt)}`.trim(),
    key: 'Key',
    value: 'Value',
    keyOf: (n: number) => `Metadata key ${n}`,
    valueOf: (n: number) => `Metadata value ${n}`,
    remove: (n: number) => `Remove metadata ${n}`,
    minAboveMax: (min: number, max: number) =>
      `The minimum of ${min} replicas is above the maximum of ${max}: change one of them`,
    pastExpiry: (time: string) => `The expiry, ${time}, is in the past: choose a later one, or none`,
    noKey: 'A metadata value has no key: enter one, or remove the row',
    repeatedKey: (key: string) => `The metadata key "${key}" is repeated: rename or remove one`,
  },
  edit: {
    title: 'Edit pin',
    titleOf: (n: number) => `Edit ${pins(n)}`,
    renamesAll: 'A new name applies to all versions',
    fileName: 'Downloads as',
    fileNameHint: 'What downloads and links call the file or directory',
    keep: 'Unchanged',
    keepHint: 'Leave empty for no change',
    removeExpiry: 'Remove the expiry',
    metadata: 'Set or remove metadata',
    removeKeys: 'Keys to remove',
    removeKeysHint: 'One per line. Other keys stay',
    done: (n: number) => (n === 0 ? 'Nothing was changed.' : `Changed ${pins(n)}. You can undo this in History.`),
  },
  add: {
    options: 'Options (set them before you choose files)',
    partlyListed: (n: number) =>
      `A search of the pins finds the first ${count(n, 'name', 'names')} of this upload. Its own page finds all.`,
    cidVersion: 'CID version',
    versions: { '1': '1 (bafy…)', '0': '0 (Qm…), as ipfs-cluster-ctl add' },
    hash: 'Hash function',
    chunker: 'Chunker',
    flags: {
      'wrap-with-directory': 'Wrap in a directory, which keeps the file name',
      trickle: 'Use the trickle layout',
      car: 'Import a CAR file with its own CIDs',
      local: 'Upload to this peer only; the others fetch from it',
    },
  },
  history: {
    title: 'History',
    operations: 'Unpins and overwrites',
    none: 'No pins have been unpinned or overwritten recently.',
    older: 'Show older operations',
    unpinned: (n: number) => `Unpinned ${pins(n)}`,
    overwritten: (n: number) => `Changed ${pins(n)}`,
    links: { share: 'Shared', unshare: 'Stopped sharing' } as Readonly<Record<string, string | undefined>>,
    other: 'Other changes',
    by: (user: string) => `by ${user}`,
    undone: 'undone in the pinset',
    held: (until: string) => `content kept until ${until}`,
    undo: 'Undo…',
    undoOf: (operation: string) => `Undo operation ${operation}`,
    undoTitle: 'Undo this operation?',
    plan: (restored: number, changed: number) =>
      [
        restored > 0 && `${pins(restored)} will be pinned again.`,
        changed > 0 && `${pins(changed)} will return to the earlier options, which overwrites later changes.`,
      ]
        .filter(Boolean)
        .join(' '),
    nothing: 'There is nothing to undo: the pins are as they were before. Links stay as they are.',
    failing: (n: number) => `${pins(n)} cannot be restored.`,
    content: {
      gone: (n: number, names: string) => `The content of ${pins(n)} is missing: ${names}. Add it again from a copy.`,
      unknown: (n: number, names: string) =>
        `The content of ${pins(n)} may be gone: ${names}. Only a peer that cannot be asked may have it.`,
      unchecked: (n: number, names: string) =>
        `The content of ${pins(n)} was not fully checked: ${names}. Watch for pin errors.`,
    },
    names: (names: readonly string[], hasMore = false) => `${names.join(', ')}${hasMore ? ' and more' : ''}`,
    search: 'Search history',
    searchHint: 'Name or CID',
    noMatch: 'No matching operations.',
    changes: { unpin: 'Unpinned', overwrite: 'Options changed' },
    all: 'All history',
  },
} as const
