/** No language needs this many marks on one letter (UAX #15, stream-safe text). */
const TOO_MANY_MARKS = /\p{M}{31}/u

/**
 * Like `String.prototype.normalize`, which sorts a run of combining marks in quadratic time. A text with such a run is
 * returned as it is.
 */
export const normalized = (text: string, form: 'NFC' | 'NFD' = 'NFC'): string =>
  TOO_MANY_MARKS.test(text) ? text : text.normalize(form)
