export interface PinRow {
  readonly cid: string
  readonly name: string
  /** Its own name, and those of the named pins that have it as a version. */
  readonly names: readonly string[]
  /** Shown if the pin has no name. */
  readonly fileName?: string | undefined
  readonly created: bigint | undefined
  /** Orders the pins of a name, for which `created` is too coarse. */
  readonly addedAt: number
  /** The date to show, in Unix milliseconds, or 0. */
  readonly date: number
  readonly isVersion?: boolean
  /** Set if the row comes from the versions of a name, and so says nothing about the pin of its CID. */
  readonly isOnlyVersion?: boolean
  readonly expireAt: bigint | undefined
  readonly size: number | undefined
}

/** A line of the pin list. */
export interface PinLine {
  /** `name` stands for several pins, and `version` is one of them. */
  readonly kind: 'pin' | 'name' | 'version'
  readonly name: string
  /** The pin that the line shows. For a name, this is the newest. */
  readonly row: PinRow
  /** The pins that its checkbox selects. */
  readonly pins: readonly PinRow[]
}

/** A line, with the index of the row that has given it its place. */
export type PlacedLine = PinLine & { readonly at: number }

export const lineOf = (row: PinRow): PinLine => ({ kind: 'pin', name: row.name, row, pins: [row] })

interface Grouping {
  /** Returns the pins of a name, given those among the rows. */
  readonly complete: (name: string, rows: readonly PinRow[]) => readonly PinRow[]
  readonly isOpen: (name: string) => boolean
}

/** Gives each name one line, in the place of its first row. The pins of an open name follow it, newest first. */
export function linesByName(rows: readonly PinRow[], { complete, isOpen }: Grouping): readonly PlacedLine[] {
  const groups: { name: string; at: number; rows: PinRow[] }[] = []
  const byName = new Map<string, PinRow[]>()
  for (const [at, row] of rows.entries()) {
    if (row.names.length === 0) groups.push({ name: '', at, rows: [row] })
    for (const name of row.names) {
      const group = byName.get(name) ?? []
      if (group.push(row) > 1) continue
      byName.set(name, group)
      groups.push({ name, at, rows: group })
    }
  }
  return groups.flatMap(({ name, at, rows: found }): PlacedLine[] => {
    const pins = complete(name, found).toSorted((a, b) => b.addedAt - a.addedAt)
    const [row] = pins
    if (row === undefined) return []
    if (pins.length === 1) return [{ kind: 'pin', name, row, pins, at }]
    const versions = isOpen(name) ? pins : []
    return [
      { kind: 'name', name, row, pins, at },
      ...versions.map((each): PlacedLine => ({ kind: 'version', name, row: each, pins: [each], at })),
    ]
  })
}
