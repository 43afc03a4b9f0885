/** Invisible characters that change how text is displayed: control codes, line separators and bidirectional controls. */
const CONTROLS = /(?![\n\t])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

/**
 * Makes untrusted text safe to display, by writing control characters as `\uXXXX`. Line feeds and tabs are kept. Valid
 * compact JSON keeps its meaning.
 */
export const escapeControls = (text: string): string =>
  text.replace(CONTROLS, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
