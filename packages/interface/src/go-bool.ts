const TRUE = ['1', 't', 'T', 'TRUE', 'true', 'True']
const FALSE = ['0', 'f', 'F', 'FALSE', 'false', 'False']

/** Reads a boolean as Go's `strconv.ParseBool` does. Undefined for any other text. */
export const parseGoBool = (text: string): boolean | undefined =>
  TRUE.includes(text) || (FALSE.includes(text) ? false : undefined)
