import type { Pin } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import type { Observer, Tally } from '@cluster/pinset/import-plan'
import { pinText } from '../format/text.ts'
import type { Output } from '../output.ts'
import { StatusLine } from '../status-line.ts'
import type { Layout } from './layout.ts'

const SHOW_EVERY_MS = 100
/** In a JSON object that maps file names to CIDs, every name counts as a column. */
const COLUMNS_MAX = 20
const SIGNS = { added: '+', changed: '~', removed: '-' } as const

/** Prints the progress and results of an import. */
export class Report implements Observer {
  readonly #out: Output
  readonly #dryRun: boolean
  readonly #line = new StatusLine()
  #shownAt = 0
  /**
   * The messages that were logged in the previous pass and in the current pass. They are kept to suppress duplicates,
   * because with `--follow` the same errors recur in every pass.
   */
  #loggedBefore: ReadonlySet<string> = new Set()
  #logged = new Set<string>()

  constructor(out: Output, dryRun: boolean) {
    this.#out = out
    this.#dryRun = dryRun
  }

  readonly onChange = async (what: keyof typeof SIGNS, pin: Pin): Promise<void> => {
    // The JSON output lists the pins that the cluster would have after the import. Removed pins are not among them.
    if (!this.#dryRun || (this.#out.isJson && what === 'removed')) return
    await this.#out.item(pin, ROUTES.plan.answer.codec, (shown) => `${SIGNS[what]} ${pinText(shown)}`)
  }

  readonly onFailure = (at: string, cid: string | undefined, why: string): void =>
    this.log(`error on ${at}${cid === undefined ? '' : `, ${cid}`}: ${why}`)

  readonly onProgress = (tally: Readonly<Tally>): void => {
    if (performance.now() - this.#shownAt < SHOW_EVERY_MS) return
    this.#shownAt = performance.now()
    this.#line.show(summary(tally, this.#dryRun))
  }

  log(text: string): void {
    this.#line.clear()
    if (!this.#loggedBefore.has(text)) process.stderr.write(`${text}\n`)
    this.#logged.add(text)
  }

  /** Call this after each pass. The first summary is always printed, later ones only if something changed. */
  end(tally: Readonly<Tally>, isFirst: boolean, layout?: Layout): void {
    this.#line.clear()
    this.#loggedBefore = this.#logged
    this.#logged = new Set()
    const { read, pinned, improved, unpinned } = tally
    if (isFirst ? read === 0 : pinned + improved + unpinned === 0) return
    const input = layout && { format: layout.format, columns: [...layout.columns] }
    // The counts stay in a line of their own, which scripts parse.
    const heading = input ? `format: ${input.format}; columns: ${columnsText(input.columns)}\n` : ''
    if (this.#out.isJson) this.#out.json(JSON.stringify({ ...tally, ...input }))
    else this.#out.line(heading + summary(tally, this.#dryRun))
  }
}

const columnsText = (columns: readonly string[]): string =>
  columns.length > COLUMNS_MAX
    ? `${columns.slice(0, COLUMNS_MAX).join(', ')} and ${columns.length - COLUMNS_MAX} more`
    : columns.join(', ') || 'none'

function summary(tally: Readonly<Tally>, dryRun: boolean): string {
  const { read, pinned, improved, unchanged, expired, sharded, indirect, failed, unpinned } = tally
  const optional = (count: number, what: string) => (count === 0 ? [] : [`${count} ${what}`])
  const toBe = dryRun ? 'to be ' : ''
  return `${read} read: ${[
    `${pinned} ${toBe}pinned`,
    `${unchanged} unchanged`,
    ...optional(improved, `${toBe}changed`),
    ...optional(unpinned, `${toBe}unpinned`),
    ...optional(expired, 'expired'),
    ...optional(sharded, 'parts of sharded content'),
    ...optional(indirect, 'indirect'),
    `${failed} failed`,
  ].join(', ')}`
}
