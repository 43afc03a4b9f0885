const TRUE = ['1', 't', 'T', 'TRUE', 'true', 'True']
const FALSE = ['0', 'f', 'F', 'FALSE', 'false', 'False']

/** Parses a boolean like Go's `strconv.ParseBool`. Returns undefined for invalid input. */
export const parseGoBool = (text: string): boolean | undefined =>
  TRUE.includes(text) || (FALSE.includes(text) ? false : undefined)
