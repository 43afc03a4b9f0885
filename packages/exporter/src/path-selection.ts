import { ClusterError, encodeFileName } from '@cluster/interface'

/** The relative paths that an archive is limited to. In the arguments of its methods, each character is a byte. */
export class PathSelection {
  /** Unlike a tree of names, a sorted list takes no more memory than the paths. */
  readonly #sorted: readonly string[]
  readonly #selected: ReadonlySet<string>
  readonly #unseen: Set<string>

  constructor(paths: readonly string[]) {
    this.#sorted = paths.map((path) => Buffer.from(encodeFileName(path)).toString('latin1')).sort()
    this.#selected = new Set(this.#sorted)
    this.#unseen = new Set(this.#sorted)
  }

  /** Whether a path is selected, or on the way to one that is. */
  leadsTo(path: string): boolean {
    if (this.has(path)) return true
    const prefix = `${path}/`
    let [low, high] = [0, this.#sorted.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.#sorted[middle] ?? '') < prefix) low = middle + 1
      else high = middle
    }
    return this.#sorted[low]?.startsWith(prefix) ?? false
  }

  has(path: string): boolean {
    return this.#selected.has(path)
  }

  /** Notes that a path exists. */
  see(path: string): void {
    this.#unseen.delete(path)
  }

  /** Throws PATH_NOT_FOUND unless all paths exist. */
  checkAllSeen(): void {
    const [path] = this.#unseen
    if (path !== undefined) throw new ClusterError('PATH_NOT_FOUND', { path: Buffer.from(path, 'latin1').toString() })
  }
}
