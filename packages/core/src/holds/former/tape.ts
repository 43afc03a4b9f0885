/** Calls whose answers never change, and `ownerOf`, which only the recorded `ownsPin` makes. */
const CONSTANT =
  /(collectsConcurrently|isPrivate|ownerOf|mayUnpin|needsRoot|rootHandover|assertCanKeepBlocks|orphans\.has)$/

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null
const isStream = (value: unknown): value is AsyncIterable<unknown> => isObject(value) && Symbol.asyncIterator in value

const keyOf = (path: string, args: readonly unknown[]): string =>
  path +
  JSON.stringify(path.endsWith('.with') ? [] : args, (key, value: unknown) => {
    if (key === 'signal' || key === 'unpinned') return undefined
    if (typeof value === 'bigint') return `${value}`
    return isObject(value) && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value
  })

function intercept<T extends object>(
  target: T,
  path: string,
  onCall: (path: string, args: unknown[], call: () => unknown) => unknown,
): T {
  return new Proxy(target, {
    get(_, name) {
      const value: unknown = Reflect.get(target, name)
      const at = `${path}.${String(name)}`
      if (typeof value !== 'function') return isObject(value) ? intercept(value, at, onCall) : value
      return (...args: unknown[]) => {
        const call = (): unknown => value.apply(target, args)
        return CONSTANT.test(at) ? call() : onCall(at, args, call)
      }
    },
  })
}

/** Records what the former rules ask, and gives the new ones the same answers, without repeating any effect. */
export class Tape {
  readonly #answers = new Map<string, { readonly all: unknown[]; used: number }>()
  readonly #unknown: string[] = []

  /** The questions that only one set of rules has asked. */
  get mismatches(): readonly string[] {
    const unused = [...this.#answers].filter(([, { all, used }]) => used < all.length)
    return [...this.#unknown.map((key) => `new: ${key}`), ...unused.map(([key]) => `former: ${key}`)]
  }

  note(path: string, args: readonly unknown[], answer: unknown): void {
    const key = keyOf(path, args)
    this.#answers.set(key, { all: [...(this.#answers.get(key)?.all ?? []), answer], used: 0 })
  }

  record<T extends object>(target: T, root = ''): T {
    return intercept(target, root, (path, args, call) => {
      const answer = call()
      if (!isStream(answer)) {
        this.note(path, args, answer)
        return path.endsWith('.with') && isObject(answer) ? this.record(answer, path) : answer
      }
      const items: unknown[] = []
      this.note(path, args, {
        [Symbol.asyncIterator]: async function* () {
          yield* items
        },
      })
      return (async function* () {
        for await (const item of answer) yield items[items.push(item) - 1]
      })()
    })
  }

  replay<T extends object>(target: T, root = ''): T {
    return intercept(target, root, (path, args) => {
      const answers = this.#answers.get(keyOf(path, args))
      if (answers === undefined) {
        this.#unknown.push(keyOf(path, args))
        throw new RangeError(`the former rules have not asked ${path}`)
      }
      const answer = answers.all[Math.min(answers.used++, answers.all.length - 1)]
      return path.endsWith('.with') && isObject(answer) ? this.replay(answer, path) : answer
    })
  }
}
