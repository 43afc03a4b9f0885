import { expect, it } from 'vitest'
import { manPage } from './man-page.ts'

it('a man page has the standard sections, each once', () => {
  const root = 'NAME:\n   p - a peer\n\nUSAGE:\n   p command\n\nDESCRIPTION:\n.dot\n\nGLOBAL OPTIONS:\n   --debug'
  const commands = [{ words: ['id'], text: 'NAME:\n   p id - Shows it\n\nUSAGE:\n   p id' }]
  const page = manPage('ipfs-cluster-service', { root, commands })
  expect(page.match(/(?<=^\.SH ).*/gm)).toEqual(['NAME', 'SYNOPSIS', 'DESCRIPTION', 'OPTIONS', 'COMMANDS', 'FILES'])
  expect(page.match(/NAME/g)).toHaveLength(1)
  for (const text of ['NAME\np \\- a peer\n', '.nf\np command\n', '\\&.dot', '\\-\\-debug', '.SS id\np id \\- Shows'])
    expect(page).toContain(text)
})
