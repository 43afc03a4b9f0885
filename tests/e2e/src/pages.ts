import { readFile } from 'node:fs/promises'

/** Reads a page in docs/operations. */
export const pageText = (name: string): Promise<string> =>
  readFile(new URL(`../../../docs/operations/${name}.md`, import.meta.url), 'utf8')

/** Returns a page's console commands verbatim, in order. */
export async function commandsOf(name: string): Promise<string[]> {
  const blocks = [...(await pageText(name)).matchAll(/```console\n([\s\S]*?)```/g)]
  return blocks.flatMap(([, block = '']) => [...block.matchAll(/^ *\$ (.*)$/gm)].map(([, line = '']) => line))
}
