/** Invisible characters that change how text is displayed: control codes, line separators and bidirectional controls. */
const CONTROLS = /(?![\n\t])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

/**
 * Makes untrusted text safe to display, by writing control characters as `\uXXXX`. Line feeds and tabs are kept. Valid
 * compact JSON keeps its meaning.
 */
export const escapeControls = (text: string): string =>
  text.replace(CONTROLS, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)

const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/** Like `escapeControls`, but also escapes line breaks and tabs, so that the text stays on its line. */
export const escapeForTerminal = (text: string): string =>
  escapeControls(text.replace(/[\n\r\t]/g, (char) => SHORT[char] ?? char))
