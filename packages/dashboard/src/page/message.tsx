import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { partsOf } from './message-parts.ts'

/** The names of the peers, by ID. An account knows none. */
export const PeerNames = createContext<ReadonlyMap<string, string>>(new Map())

/** Not within an address. */
const PEER_ID = /(?<![\w/])(?:12D3Koo|Qm)\w{40,}/g

/**
 * Shows text that a peer has worded, with the names of peers in place of their IDs, except in commands and with `keepsIds`.
 * Names and file contents must not pass through it, since it changes backticks.
 */
export const Message = ({ text, keepsIds = false }: { text: string; keepsIds?: boolean }) => {
  const names = useContext(PeerNames)
  const named = (part: string) => (keepsIds ? part : part.replace(PEER_ID, (id) => names.get(id) || id))
  return <>{partsOf(text).map((part, i) => (i % 2 === 0 ? named(part) : <code key={i}>{part}</code>))}</>
}
