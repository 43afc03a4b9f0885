import { Flags } from '@cluster/cli'
import type { AddedOutput, AddOptions, CidText } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { ROUTES } from '@cluster/rest-api/contract'
import { asUsageError, planVersion } from '../add-version.ts'
import { expireArgument, metadataArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { defaultName, pinKeepingName, warnIfNotNewest } from '../default-name.ts'
import { addWaitFlags, pinOptionFlags } from '../flags.ts'
import { addedText } from '../format/text.ts'
import { ignoreRulesOf } from '../ignore-rules.ts'
import type { Output } from '../output.ts'
import { allocationsArgument } from '../peer-arguments.ts'
import { checkSources, contentOf, isUrl, linkWarnings, nameOf, sourcesOf } from '../sources.ts'
import { StatusLine } from '../status-line.ts'
import { UploadProgress } from '../upload-progress.ts'
import { sizeHintsOf, totalSizeOf } from '../upload-size.ts'
import { requireReadScope, waitWithProgress } from './pin/status-after.ts'
import { ignoreFlags, replicationFlag, skippedText, UploadCommand } from './upload-command.ts'

const FORMATS = ['unixfs', 'car'] as const
const LAYOUTS = ['balanced', 'trickle'] as const
const DEFAULT_HASH = 'sha2-256'
/** The import profiles of IPIP-499, under Kubo's names. */
const PROFILES = {
  'unixfs-v0-2015': { cidVersion: 0, chunker: 'size-262144' },
  'unixfs-v1-2025': { cidVersion: 1, chunker: 'size-1048576', maxFileLinks: 1024, hamtSizeEstimation: 'block' },
} as const satisfies Record<string, Partial<AddOptions>>
const DEFAULT_PROFILE = 'unixfs-v0-2015'

function profileOf(name: string) {
  const [, profile] = Object.entries(PROFILES).find(([known]) => known === name) ?? []
  if (profile !== undefined) return profile
  throw new ClientError('parsing profile', `${JSON.stringify(name)} is neither ${Object.keys(PROFILES).join(' nor ')}`)
}

export class Add extends UploadCommand {
  static override summary = 'Add a file or directory to ipfs and pin it in the cluster'
  static override description = `
Add allows to add and replicate content to several ipfs daemons, performing
a Cluster Pin operation on success. It takes elements from local paths as
well as from web URLs (accessed with a GET request), pipes and standard input
("-"). Several arguments are wrapped in a directory, as with --wrap-with-directory.

Other commands take --name in place of the CID, and use the newest pin with that
name. With --keep, the pin is a version of that name, and is released once that
many newer versions are replicated. A backup is one command:

$ ipfs-cluster-ctl add -r --hidden --preserve-mode --preserve-mtime --name docs --keep 7 --wait ~/Documents

Hidden entries of directories are skipped unless you use --hidden; their number
is printed on standard error. A socket, pipe or device in a directory is an
error.

The options for DAG layout, chunker and hash function are those of "ipfs add".
CAR files with a single root are added with --format car; they are imported
unchanged.

Content is sent block by block to the allocated peers (which may not include the
contacted peer), and is pinned once all of it has arrived. With --local it is
sent only to the contacted peer's IPFS daemon, and the allocated peers fetch it
from there when they pin it.

An upload above 1 MiB sends only the blocks that the cluster lacks. If it is
interrupted, run the same command again to resume it: the peers keep its blocks
for 24 hours, unless they run out of space. Go peers and earlier releases
always get all of the content.

--replication, or --rmin and --rmax, set how many peers pin the content: -1 means
every peer, and 0 the cluster's default. Unlike in "pin add", -r is short for
--recursive.`
  static override argsUsage = '<path>...'

  static override flags = {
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
    keep: Flags.integer({ min: 1, max: 100, description: 'Make a version of --name, and keep this many. Needs raft' }),
    'no-pin': Flags.boolean({ description: 'Do not pin after adding' }),
    'keep-existing': Flags.boolean({
      description:
        'If the content is already pinned, keep the name, expiry and other options of that pin. Go peers ignore this',
    }),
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
      description: 'Store permissions, which "get" restores. Changes the CIDs, and turns raw leaves off',
    }),
    'preserve-mtime': Flags.boolean({
      description: 'Store modification times, which "get" restores. Changes the CIDs, and turns raw leaves off',
    }),
    profile: Flags.string({
      default: DEFAULT_PROFILE,
      description: "Build the same DAG as Kubo with this profile: 'unixfs-v0-2015' or 'unixfs-v1-2025'",
    }),
    chunker: Flags.string({
      char: 's',
      description: "'size-<size>' or 'rabin-<min>-<avg>-<max>'. Default: size-262144, or that of --profile",
    }),
    'raw-leaves': Flags.boolean({ description: 'Use raw blocks for leaves' }),
    'cid-version': Flags.integer({
      description: 'CID version. 1 implies raw-leaves. Default: 0, or that of --profile',
    }),
    hash: Flags.string({ default: DEFAULT_HASH, description: 'Hash function to use. Implies cid-version=1' }),
    nocopy: Flags.boolean({
      description: 'Not supported, and fails with an error: see docs/reference/compatibility.md',
    }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(Add)
    const paths = argv.map(String)
    const [first] = paths
    if (first === undefined) throw new ClientError('', 'need at least one path')
    const session = await this.session(flags)
    const { client, out } = session
    const options = addOptions(flags, this.now(), paths.length > 1)
    if (options.format === 'car' && options.wrap)
      throw new ClientError('', 'only a single CAR file can be added and wrap-with-directory is not supported')
    if (flags.nocopy) throw noCopyError(paths)
    const { ignores, warnings } = ignoreRulesOf(flags['ignore-rules-path'], flags.ignore, paths)
    await checkSources(paths, flags)
    if (options.format !== 'car') for (const warning of linkWarnings(paths)) process.stderr.write(`${warning}\n`)
    if (flags.wait) await requireReadScope(session, '--wait')
    const userAllocations = await allocationsArgument(client, flags.allocations)
    const { keep } = flags
    const wanted = { ...options, userAllocations, keep }
    const version = keep === undefined ? undefined : await planVersion(session, wanted, paths, { ...flags, ignores })
    const name = this.isGiven('name') || options.noPin ? undefined : await defaultName(session, paths)
    const naming = name === undefined ? {} : { name, keepExisting: true }
    const hinted = { ...wanted, ...naming, ...(await sizeHintsOf(paths, { ...flags, ignores }, options)) }
    const line = new StatusLine()
    const progress = new UploadProgress(line)
    const ended = new AbortController()
    if (line.isVisible)
      void totalSizeOf(paths, { ...flags, ignores }, ended.signal).then((total) => {
        progress.total = total
      })
    let skipped = 0
    const onHidden = () => skipped++
    const onWarning = (text: string) => {
      line.clear()
      process.stderr.write(`${text}\n`)
    }
    const call = { isIncremental: !flags['no-incremental'], onProgress: progress.onBlocks }
    const added =
      options.format === 'car'
        ? client.addCar(progress.content(contentOf(first), first), hinted, { ...call, fileName: nameOf(first) })
        : client.add(progress.sources(sourcesOf(paths, { ...flags, ignores, onHidden, onWarning })), hinted, call)
    try {
      const last = await this.resumable(progress, line, printAdded(added, out, line, flags)).catch(asUsageError)
      if (line.isVisible && !flags.quiet && !flags.quieter && progress.summary !== '')
        process.stderr.write(`${progress.summary}\n`)
      if (skipped > 0) process.stderr.write(`${skippedText(skipped)}\n`)
      warnings().forEach(onWarning)
      if (options.noPin || last?.cid === undefined) return
      const timeoutMs = flags.wait ? flags['wait-timeout'] : undefined
      if (version !== undefined) return await version.finish(last, timeoutMs)
      if (last.existed && !options.keepExisting) await pinKeepingName(session, last.cid, hinted)
      await warnIfNotNewest(session, hinted.name, last.cid)
      if (timeoutMs !== undefined) await this.#wait(client, last.cid, options.replicationFactorMin, timeoutMs)
    } finally {
      ended.abort()
      line.clear()
    }
  }

  async #wait(client: RestClient, cid: CidText, requested: number, timeoutMs: number) {
    const minimum = await client.allocation(cid).then(
      (pin) => pin.replicationFactorMin,
      () => requested,
    )
    await waitWithProgress(client, { cid, mode: 'recursive', target: 'pinned', minimum, timeoutMs })
  }
}

interface AddFlags {
  replication: number
  'replication-min': number
  'replication-max': number
  name: string
  'expire-in': string
  metadata: string[]
  local: boolean
  recursive: boolean
  hidden: boolean
  'wrap-with-directory': boolean
  'no-pin': boolean
  'keep-existing': boolean
  verify: boolean
  'preserve-mode': boolean
  'preserve-mtime': boolean
  format: string
  layout: string
  profile: string
  chunker: string | undefined
  'raw-leaves': boolean
  hash: string
  'cid-version': number | undefined
}

/**
 * Converts the flags to add options. For an invalid flag, throws ClientError or the RestError that the API would
 * return.
 */
function addOptions(flags: AddFlags, nowMs: number, hasSeveral: boolean) {
  const profile = profileOf(flags.profile)
  const version = flags.hash === DEFAULT_HASH ? (flags['cid-version'] ?? profile.cidVersion) : 1
  return {
    ...profile,
    replicationFactorMin: flags.replication || flags['replication-min'],
    replicationFactorMax: flags.replication || flags['replication-max'],
    name: flags.name,
    expireAt: expireArgument(flags['expire-in'], nowMs),
    metadata: metadataArgument(flags.metadata),
    local: flags.local,
    recursive: flags.recursive,
    hidden: flags.hidden,
    wrap: flags['wrap-with-directory'] || hasSeveral,
    noPin: flags['no-pin'],
    ...(flags['keep-existing'] && { keepExisting: true }),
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

const noCopyError = (paths: readonly string[]): ClientError =>
  paths.every(isUrl)
    ? new ClientError('', 'nocopy is not supported: blocks are sent to peers whose IPFS daemons cannot access the URL')
    : new ClientError('', 'nocopy option is only valid for URLs')

/** Prints the added items, either as they arrive or all at the end. Returns the last item, which is the root. */
async function printAdded(
  added: AsyncIterable<AddedOutput>,
  out: Output,
  line: StatusLine,
  { quiet, quieter, 'no-stream': noStream }: { quiet: boolean; quieter: boolean; 'no-stream': boolean },
): Promise<AddedOutput | undefined> {
  const { codec } = ROUTES.add.answer
  const text = (item: AddedOutput) => (quiet || quieter ? (item.cid ?? '') : addedText(item))
  const buffered: AddedOutput[] = []
  let last: AddedOutput | undefined
  let kept: AddedOutput | undefined
  for await (const item of added) {
    // This extra item only repeats the root.
    if (item.existed) {
      kept = item
      continue
    }
    last = item
    if (noStream && !quieter) buffered.push(item)
    else if (!quieter) {
      line.clear()
      await out.item(item, codec, text)
    }
  }
  line.clear()
  if (quieter && last !== undefined) buffered.push(last)
  if (noStream && out.isJson) out.json(`[${buffered.map((item) => codec.encode(item)).join()}]`)
  else for (const item of buffered) await out.item(item, codec, text)
  return kept ?? last
}
