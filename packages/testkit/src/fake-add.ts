import type { AddOptions, AddSource } from '@cluster/interface'

/** The input of an add, for tests that check how an upload was parsed. */
export interface RecordedAdd {
  options: AddOptions
  entries: { type: AddSource['type']; path: string; content: string }[]
}

export const entryOf = async (source: AddSource): Promise<RecordedAdd['entries'][number]> => {
  const { type, path } = source
  if (source.type === 'symlink') return { type, path, content: source.target }
  return { type, path, content: source.type === 'file' ? await readText(source.content) : '' }
}

const readText = async (content: AsyncIterable<Uint8Array>): Promise<string> => {
  const decoder = new TextDecoder('latin1')
  let text = ''
  for await (const chunk of content) text += decoder.decode(chunk, { stream: true })
  return text
}
