import { readFile } from 'node:fs/promises'

/** Reads a page in docs/operations. */
export const pageText = (name: string): Promise<string> =>
  readFile(new URL(`../../../docs/operations/${name}.md`, import.meta.url), 'utf8')

/** Returns the console commands of a Markdown text verbatim, in order. */
export function commandsIn(text: string): string[] {
  const blocks = [...text.matchAll(/```console\n([\s\S]*?)```/g)]
  return blocks.flatMap(([, block = '']) => [...block.matchAll(/^ *\$ (.*)$/gm)].map(([, line = '']) => line))
}

/** Returns a page's console commands verbatim, in order. */
export const commandsOf = async (name: string): Promise<string[]> => commandsIn(await pageText(name))
