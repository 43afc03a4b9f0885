import { sizeHintsOf } from '@cluster/importer/disk'
import type { AddOptions, AddSource } from '@cluster/interface'
import { skippedText } from '../commands/upload-command.ts'
import { type IgnoreRules, ignoreRulesOf, type Rule, readRules, withoutIgnored } from '../ignore-rules.ts'
import { checkSources, contentOf, isLocal, linkWarnings, nameOf, sourcesOf } from '../sources.ts'
import { StatusLine } from '../status-line.ts'
import { totalSizeOf } from '../upload-size.ts'
import type { AddFlags } from './flags.ts'
import { type LiveOptions, LiveSources } from './live-sources.ts'

type InputFlags = Pick<AddFlags, 'recursive' | 'hidden' | 'ignore' | 'ignore-rules-path'> &
  Partial<Pick<AddFlags, 'format' | 'keep' | 'quieter' | 'preserve-mode' | 'preserve-mtime'>> &
  Pick<LiveOptions, 'sideFiles'>

/** The paths of a command that uploads, and the messages about what is left out of them. */
export class Input {
  readonly paths: readonly string[]
  readonly line = new StatusLine()
  /** Set for a backup. */
  readonly live: LiveSources | undefined
  readonly #rules: IgnoreRules
  readonly #isCar: boolean
  /** For the walks that only measure. */
  readonly #silent: LiveOptions
  readonly #reporting: LiveOptions
  readonly #hidden = new Set<string>()
  #liveBytes = 0

  /** Throws ClientError. */
  static async open(given: readonly string[], flags: InputFlags): Promise<Input> {
    const { paths, rules } = withoutIgnored(given, readRules(flags))
    const input = new Input(paths, rules, flags)
    await checkSources(paths, flags)
    if (!input.#isCar && !input.live) linkWarnings(paths).forEach(input.warn)
    input.#liveBytes = input.live?.scan() ?? 0
    return input
  }

  private constructor(paths: readonly string[], rules: readonly Rule[], flags: InputFlags) {
    this.paths = paths
    this.#rules = ignoreRulesOf(rules, paths)
    this.#isCar = flags.format === 'car'
    this.#silent = { ...flags, ignores: this.#rules.ignores }
    this.#reporting = { ...this.#silent, onHidden: (path) => this.#hidden.add(path), onWarning: this.warn }
    this.live = flags.keep === undefined || this.#isCar ? undefined : new LiveSources(paths, this.#reporting)
  }

  readonly warn = (text: string): void => {
    this.line.clear()
    process.stderr.write(`${text}\n`)
  }

  async *sources(): AsyncIterable<AddSource> {
    if (!this.#isCar) return yield* this.live?.read() ?? sourcesOf(this.paths, this.#reporting)
    for (const path of this.paths) yield { type: 'file', path: nameOf(path), content: contentOf(path) }
  }

  /** A backup gets no `distinctSize`, which would take reads of unchanged files. */
  async sizeHints(options: Pick<AddOptions, 'format' | 'chunker'>): ReturnType<typeof sizeHintsOf> {
    return this.live
      ? { sizeHint: this.#liveBytes || undefined }
      : sizeHintsOf(this.paths.filter(isLocal), this.#silent, options)
  }

  async totalSize(signal: AbortSignal): Promise<number | undefined> {
    return this.live && this.paths.every(isLocal) ? this.#liveBytes : totalSizeOf(this.paths, this.#silent, signal)
  }

  /** Call this once the sources have been read. */
  reportOmissions(): void {
    if (this.#hidden.size > 0) this.warn(skippedText(this.#hidden.size))
    this.#rules.warnings().forEach(this.warn)
  }
}
