/* The state of `in-memory.ts`, which Vitest evaluates anew for each test file. */

const refusals: Error[] = []

/** Makes methods throw. `suffix` names the kind of test that may call them. */
export function refuse<T extends object>(
  object: T,
  methods: readonly (keyof T)[],
  action: string,
  suffix: string,
): void {
  const refusal = () => {
    const err = new Error(`a unit test may not ${action}: use a fake, or move the test to a *.${suffix}.test.ts`)
    refusals.push(err)
    throw err
  }
  for (const method of methods) Object.assign(object, { [method]: refusal })
}

export function forget(): void {
  refusals.length = 0
}

/** The code under test may have caught a refusal, and taken it for an ordinary failure. */
export function rethrow(): void {
  const [first] = refusals.splice(0)
  if (first) throw first
}
