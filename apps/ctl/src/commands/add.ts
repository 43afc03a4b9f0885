import { type AddedOutput, type AddOptions, type AddSource, type CidText, errorText } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { withResends } from '../add/attempts.ts'
import { type Backup, backUp } from '../add/backup.ts'
import { type AddFlags, addFlags, addOptions } from '../add/flags.ts'
import { Input } from '../add/input.ts'
import { printAdded } from '../add/print.ts'
import { asUsageError, planVersion } from '../add/version.ts'
import { ClientError } from '../client-error.ts'
import { defaultName } from '../default-name.ts'
import { allocationsArgument } from '../peer-arguments.ts'
import { quoted } from '../pin-names.ts'
import { isLocal, isUrl } from '../sources.ts'
import { UploadProgress } from '../upload-progress.ts'
import { type GlobalFlags, outputOf, type Session } from './base-command.ts'
import { requireReadScope, waitWithProgress } from './pin/status-after.ts'
import { failIfIncomplete, UploadCommand } from './upload-command.ts'

type Flags = AddFlags & GlobalFlags
export type Naming = Partial<Pick<AddOptions, 'name' | 'metadata' | 'keep' | 'acceptsLoss' | 'takesOver'>>
type Options = ReturnType<typeof addOptions>

export class Add extends UploadCommand {
  static override summary = 'Add a file or directory to ipfs and pin it in the cluster'
  static override description = `
This command reads local paths, web URLs (with a GET request), pipes and standard
input ("-"). Several arguments are wrapped in a directory, as with
--wrap-with-directory.

Other commands take --name in place of the CID, and use the newest pin with that
name. With --keep, the pin is a version of that name, and is unpinned once that
many newer versions are replicated. "save" is this command with the defaults of
a backup, and its help says how --keep treats a folder that is in use.

Content that is pinned already keeps its name and metadata, and gets the later
expiry and the higher replication. To change or lower them, use "pin edit".
If --name has not taken effect for that reason, the exit code is 6.

Hidden entries of directories are skipped unless you use --hidden; their number
is printed on standard error. Without --keep, a socket, pipe or device in a
directory is an error.

The options for DAG layout, chunker and hash function are those of "ipfs add".
CAR files with a single root are added with --format car; they are imported
unchanged.

Content is sent block by block to the allocated peers (which may not include the
contacted peer), and is pinned once all of it has arrived.

The command succeeds once the copies exist, also with --local. It fails if there
are fewer than the minimum factor. If "every peer" yields a single copy, as when
one of two peers is off or full, the content stays pinned and the exit code is 6.

An upload above 1 MiB asks which blocks the cluster has, and leaves those out.
If it is interrupted, run the same command again to resume it: the peers keep
its blocks for 24 hours, unless they run out of space. Go peers always get all
of the content.

--replication, or --rmin and --rmax, set how many peers pin the content: -1 means
every peer, and 0 the cluster's default. Unlike in "pin add", -r is short for
--recursive.`
  static override argsUsage = '<path>...'

  static override flags = addFlags

  /** How messages refer to what makes the upload a version. */
  protected readonly versionCause: string = '--keep'
  readonly #printed: number[] = []
  /** Whether the latest attempt has left out blocks. */
  #hasSkipped = false

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(this.constructor as typeof Add)
    const paths = argv.map(String)
    if (paths.length === 0) throw new ClientError('', 'need at least one path')
    const session = flags['only-hash'] ? undefined : await this.session(flags)
    const options = addOptions(flags, this.now(), paths.length > 1)
    if (options.format === 'car' && options.wrap)
      throw new ClientError('', 'only a single CAR file can be added and wrap-with-directory is not supported')
    if (flags.nocopy) throw noCopyError(paths)
    const keepsOwners = this.versionCause === 'save' && options.preserveMode && options.preserveMtime
    const sideFiles = keepsOwners ? { isWrapped: options.wrap } : undefined
    const input = await Input.open(paths, { ...flags, sideFiles })
    if (session === undefined) await printHashes(input, options, flags)
    const root = session && (await this.#store(session, input, options, flags))
    const unreadable = input.live?.unreadable.size
    const lostName =
      this.isGiven('name') && root?.keptName !== undefined ? lostNameText(options.name, root.keptName) : undefined
    const loss = root?.loss && lossText(root.loss)
    failIfIncomplete(root?.singleCopy, unreadable ? incompleteText(unreadable) : undefined, loss, lostName)
  }

  /** The options that name the pin. */
  protected async naming(
    session: Session,
    paths: readonly string[],
    { noPin, keep }: Partial<AddOptions>,
  ): Promise<Naming> {
    const name = this.isGiven('name') || noPin || keep !== undefined ? undefined : await defaultName(session, paths)
    return name === undefined ? {} : { name }
  }

  /** Returns the last result. */
  async #store(session: Session, input: Input, given: Options, flags: Flags): Promise<AddedOutput | undefined> {
    const { client } = session
    const { paths, live } = input
    if (flags.wait) await requireReadScope(session, '--wait')
    const options = {
      ...given,
      userAllocations: await allocationsArgument(client, flags.allocations),
      ...(await this.naming(session, paths, given)),
      ...(await input.sizeHints(given)),
    }
    const asked = { ...options, yes: flags.yes, readsStdin: !paths.every(isLocal) }
    const version = given.keep === undefined ? undefined : await planVersion(session, asked, this.versionCause)
    const upload: Backup['upload'] = (sources, final) =>
      this.#upload(session, input, { sources, options: { ...final, ...version?.consent } }, flags)
    const { host } = this.effectiveFlags(flags)
    const isRepeatable = paths.every(isLocal)
    const attempts = { onWarning: input.warn, prepareResend: () => isRepeatable && this.#hasSkipped }
    const last = await (live === undefined
      ? withResends(attempts, () => upload(input.sources(), options))
      : backUp({ client, host, paths, live, options, upload, rereads: flags.reread, onWarning: input.warn }))
    input.reportOmissions()
    if (given.noPin || last?.cid === undefined) return last
    const timeoutMs = flags.wait ? flags['wait-timeout'] : undefined
    if (version !== undefined) {
      await version.finish(last, timeoutMs)
      return last
    }
    if (timeoutMs !== undefined && last.singleCopy === undefined)
      await this.#wait(client, last.cid, options.replicationFactorMin, timeoutMs)
    return last
  }

  /** Prints the progress and the results, and returns the last of those. */
  async #upload(
    { client, out }: Session,
    input: Input,
    { sources, options }: { readonly sources: AsyncIterable<AddSource>; readonly options: Partial<AddOptions> },
    flags: Flags,
  ): Promise<AddedOutput | undefined> {
    const { line } = input
    const progress = new UploadProgress(line)
    const ended = new AbortController()
    if (line.isVisible)
      void input.totalSize(ended.signal).then((total) => {
        progress.total = total
      })
    this.#hasSkipped = false
    const onProgress: typeof progress.onBlocks = (blocks) => {
      this.#hasSkipped = blocks.skippedBytes > 0
      progress.onBlocks(blocks)
    }
    const call = { isIncremental: !flags['no-incremental'], onProgress }
    try {
      const added = client.add(progress.sources(sources), options, call)
      const last = await this.resumable(progress, line, printAdded(added, out, line, flags, this.#printed)).catch(
        asUsageError,
      )
      if (line.isVisible && !flags.quiet && !this.isGiven('quieter') && progress.summary !== '')
        input.warn(progress.summary)
      return last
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

const noCopyError = (paths: readonly string[]): ClientError =>
  paths.every(isUrl)
    ? new ClientError('', 'nocopy is not supported: blocks are sent to peers whose IPFS daemons cannot access the URL')
    : new ClientError('', 'nocopy option is only valid for URLs')

const lostNameText = (asked: string, kept: string): string =>
  `the name ${quoted(asked)} has not taken effect, so removing ${kept === '' ? 'the existing pin' : quoted(kept)} removes this content. Fix: rename the pin with "pin edit --name", or add with --keep 1, which gives the name a version of its own (needs raft)`

const incompleteText = (count: number): string =>
  `this version is incomplete: ${count} ${count === 1 ? 'entry' : 'entries'} could not be read. Fix: change the permissions, or use --ignore PATH`

const lossText = (loss: string): string =>
  `this version is incomplete: ${loss}. The good versions stay. Fix: check the disks and the command or, if the change is intended, run it once with --accept`

async function printHashes(input: Input, options: Options, flags: Flags): Promise<void> {
  const out = outputOf(flags.encoding)
  const { hashOnly } = await import('../add/only-hash.ts')
  await printAdded(hashOnly(input.sources(), options), out, input.line, flags).catch((err: unknown) => {
    throw err instanceof ClientError ? err : new ClientError('', errorText(err))
  })
  input.reportOmissions()
}
