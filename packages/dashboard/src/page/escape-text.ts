import { escapeControls } from '@cluster/interface'

/** The props that are displayed as text. `value` is not among them: a form must submit a name unchanged. */
const DISPLAYED = ['children', 'title', 'aria-label']

const escaped = (value: unknown): unknown =>
  typeof value === 'string' ? escapeControls(value) : Array.isArray(value) ? value.map(escaped) : value

/** Escapes control characters in the text of a node. Otherwise a name could reverse the text and disguise itself. */
export const escapeText = ({ props }: { props: Record<string, unknown> | string | number | null }): void => {
  // Preact also passes text nodes, whose text has already been escaped as a child of their parent.
  if (typeof props !== 'object' || props === null) return
  for (const name of DISPLAYED) if (name in props) props[name] = escaped(props[name])
}
