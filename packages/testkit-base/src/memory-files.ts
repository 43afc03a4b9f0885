interface Schema<T> {
  safeParse(value: unknown): { success: true; data: T } | { success: false }
}

/** The `JsonFiles` of `@cluster/runtime`, in memory. */
export class MemoryFiles {
  readonly texts = new Map<string, string>()

  async read<T>(name: string, schema: Schema<T>): Promise<T | undefined> {
    const text = this.texts.get(name)
    if (text === undefined) return undefined
    const result = schema.safeParse(JSON.parse(text))
    if (!result.success) throw new Error(`${name} does not match its schema: ${text}`)
    return result.data
  }

  async write(name: string, text: string): Promise<void> {
    this.texts.set(name, text)
  }
}
