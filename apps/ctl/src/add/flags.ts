/** The flags of `add` and `save`, and the options of the upload that they select. */

import { isCalendar, parseRetention, retentionText } from '@cluster/accounts/versions'
import { Flags } from '@cluster/cli'
import type { AddOptions } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Interfaces } from '@oclif/core'
import { expireArgument, metadataArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { ignoreFlags, replicationFlag } from '../commands/upload-command.ts'
import { addWaitFlags, pinOptionFlags } from '../flags.ts'
import { yesFlag } from '../versions/confirm-keep.ts'

const FORMATS = ['unixfs', 'car'] as const
const LAYOUTS = ['balanced', 'trickle'] as const
const DEFAULT_HASH = 'sha2-256'
/** The import profiles of IPIP-499, under Kubo's names. */
const PROFILES = {
  'unixfs-v0-2015': { cidVersion: 0, chunker: 'size-262144' },
  'unixfs-v1-2025': { cidVersion: 1, chunker: 'size-1048576', maxFileLinks: 1024, hamtSizeEstimation: 'block' },
} as const satisfies Record<string, Partial<AddOptions>>
/** Its chunks are content-defined, so an insertion changes only those around it. */
export const BACKUP_CHUNKER = 'buzhash'
const DEFAULT_PROFILE = 'unixfs-v0-2015'

function profileOf(name: string) {
  const [, profile] = Object.entries(PROFILES).find(([known]) => known === name) ?? []
  if (profile !== undefined) return profile
  throw new ClientError('parsing profile', `${JSON.stringify(name)} is neither ${Object.keys(PROFILES).join(' nor ')}`)
}

/** A count stays a number, which all releases understand. */
function keepOf(text: string): number | string {
  const policy = parseRetention(text)
  return isCalendar(policy) ? retentionText(policy) : policy.last
}

const keepFlag = Flags.custom<string>({
  parse: async (text) => {
    parseRetention(text)
    return text
  },
})

export const addFlags = {
  recursive: Flags.boolean({ char: 'r', description: 'Add directory paths recursively' }),
  quiet: Flags.boolean({ char: 'q', description: 'Write only hashes to output (one per line)' }),
  quieter: Flags.boolean({ char: 'Q', description: 'Write only final hash to output' }),
  'no-stream': Flags.boolean({ description: 'Buffer output locally. Produces a valid JSON array with --enc=json.' }),
  local: Flags.boolean({
    description: 'Send blocks only to the contacted peer; the allocated peers fetch them from there',
  }),
  ...replicationFlag,
  ...pinOptionFlags,
  name: Flags.string({
    char: 'n',
    default: '',
    description: "Sets a name for this pin. On a terminal, the default is the file's name",
  }),
  keep: keepFlag({
    helpValue: 'POLICY',
    description:
      'Make a version of --name, and keep this many, or one for so many hours, days, weeks, months and years, as in 3,24h,7d,5w,12m,2y. A list without a plain number also keeps the last 7. Needs raft',
  }),
  ...yesFlag,
  reread: Flags.boolean({
    description: 'With --keep: also read the files that seem unchanged, and have the peers check their copies',
  }),
  'only-hash': Flags.boolean({ description: 'Only print the CIDs. Nothing is stored, and no peer is contacted' }),
  'no-pin': Flags.boolean({ description: 'Do not pin after adding' }),
  'no-incremental': Flags.boolean({ description: 'Send all of the content, even what the cluster already has' }),
  verify: Flags.boolean({
    description:
      'Send all of the content, and have the receiving peers read and repair their copies, even those verified in the last 7 days',
  }),
  ...addWaitFlags,
  'wrap-with-directory': Flags.boolean({ char: 'w', description: 'Wrap with a directory object' }),
  format: Flags.string({
    default: 'unixfs',
    helpValue: ['unixfs', 'car'],
    description: "'unixfs' (add as unixfs DAG), 'car' (import CAR file)",
  }),
  layout: Flags.string({
    default: '',
    helpValue: ['balanced', 'trickle'],
    description: 'Dag layout to use for dag generation: balanced or trickle',
  }),
  hidden: Flags.boolean({
    char: 'H',
    description: 'Include files that are hidden.  Only takes effect on recursive add',
  }),
  ...ignoreFlags,
  'preserve-mode': Flags.boolean({
    description: 'Store permissions, which "get" restores. Changes the CIDs',
  }),
  'preserve-mtime': Flags.boolean({
    description: 'Store modification times, which "get" restores. Changes the CIDs',
  }),
  profile: Flags.string({
    default: DEFAULT_PROFILE,
    description: "Build the same DAG as Kubo with this profile: 'unixfs-v0-2015' or 'unixfs-v1-2025'",
  }),
  chunker: Flags.string({
    char: 's',
    description: "'size-<size>', 'rabin-<min>-<avg>-<max>' or 'buzhash'. Default: size-262144, or that of --profile",
  }),
  'raw-leaves': Flags.boolean({ description: 'Use raw blocks for leaves' }),
  'cid-version': Flags.integer({
    description:
      'CID version. 1 implies raw-leaves, unless modes or times are stored. Default: 0, or that of --profile',
  }),
  hash: Flags.string({ default: DEFAULT_HASH, description: 'Hash function to use. Implies cid-version=1' }),
  nocopy: Flags.boolean({
    description: 'Not supported, and fails with an error: see docs/reference/compatibility.md',
  }),
}

export type AddFlags = Omit<Interfaces.InferredFlags<typeof addFlags>, 'json'>

/**
 * Converts the flags to add options. For an invalid flag, throws ClientError or the RestError that the API would
 * return.
 */
export function addOptions(flags: AddFlags, nowMs: number, hasSeveral: boolean) {
  const profile = profileOf(flags.profile)
  const version = flags.hash === DEFAULT_HASH ? (flags['cid-version'] ?? profile.cidVersion) : 1
  return {
    ...profile,
    replicationFactorMin: flags.replication || flags['replication-min'],
    replicationFactorMax: flags.replication || flags['replication-max'],
    name: flags.name,
    keep: flags.keep === undefined ? undefined : keepOf(flags.keep),
    expireAt: expireArgument(flags['expire-in'], nowMs),
    metadata: metadataArgument(flags.metadata),
    local: flags.local,
    recursive: flags.recursive,
    hidden: flags.hidden,
    wrap: flags['wrap-with-directory'] || hasSeveral,
    noPin: flags['no-pin'],
    ...(flags.verify && { verify: true }),
    streamChannels: true,
    format: oneOf(FORMATS, flags.format, 'format'),
    layout: oneOf(LAYOUTS, flags.layout || 'balanced', 'layout'),
    chunker: flags.chunker ?? profile.chunker,
    rawLeaves: flags['raw-leaves'] || (version !== 0 && !flags['preserve-mode'] && !flags['preserve-mtime']),
    preserveMode: flags['preserve-mode'],
    preserveMtime: flags['preserve-mtime'],
    hashFunction: flags.hash,
    cidVersion: oneOf([0, 1] as const, version, 'cid-version'),
  } satisfies Partial<AddOptions>
}

function oneOf<T>(known: readonly T[], value: unknown, parameter: string): T {
  const found = known.find((each) => each === value)
  if (found === undefined) throw new RestError(400, `${parameter} parameter is invalid`)
  return found
}
