/** The members that the features have between them, of those named `Name` followed by `Suffix`, under `Name`. */
type Registered<Name extends string, Suffix extends string, Features> = Features extends readonly [
  infer First,
  ...infer Rest,
]
  ? {
      [Each in Name as `${Each}${Suffix}` extends keyof First ? Each : never]: First[`${Each}${Suffix}` & keyof First]
    } & Registered<Name, Suffix, Rest>
  : unknown

type Methods = Readonly<Record<string, (...args: unknown[]) => unknown>>

/**
 * Collects a method for each name from the feature that has it. So a feature registers a handler by having a method of
 * its name. The compiler notices a missing one, and this function a second one.
 */
export function register<Name extends string, const Features extends readonly object[], Suffix extends string = ''>(
  names: readonly Name[],
  features: Features,
  suffix?: Suffix,
): Registered<Name, NoInfer<Suffix>, Features> {
  const handlers = names.map((name) => {
    const key = `${name}${suffix ?? ''}`
    const owners = features.filter((feature): feature is Methods => key in feature)
    const [owner] = owners
    if (owner === undefined || owners.length > 1) throw new TypeError(`${key} has ${owners.length} handlers, not one`)
    return [name, (...args: unknown[]) => owner[key]?.(...args)]
  })
  return Object.fromEntries(handlers)
}
