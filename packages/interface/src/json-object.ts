/** Whether a parsed value is a JSON object. `typeof` alone would also accept `null` and arrays. */
export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
