import { multiaddr } from '@multiformats/multiaddr'
import { dialablePeerId } from './file-format.ts'

/** Parses a peer ID, or extracts it from the end of a multiaddress. */
export const typedPeerId = (written: string): string => {
  const text = written.trim()
  const id = text.startsWith('/')
    ? multiaddr(text)
        .getComponents()
        .findLast((component) => component.name === 'p2p')?.value
    : text
  if (id === undefined) throw new Error('the multiaddress has no /p2p/ID at its end')
  return dialablePeerId(id)
}
