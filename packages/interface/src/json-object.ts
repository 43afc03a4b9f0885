/** Whether a parsed value is a JSON object. `typeof` says the same of `null` and of arrays. */
export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
