/**
 * An address book backed by the peerstore file, and persistent connections to the members of a group.
 *
 * @example
 * ```ts
 * import { AddressBook } from '@cluster/peerstore'
 *
 * const self = '12D3KooWMRpsLz2Fo9tK9u4EQhqgksvT7ohkAjogSNBKNpDq7uCX'
 * const other = '12D3KooWQwiZsk5TSfBMTZ9Cv5UYVZ474FJUDPPpeCPY2vnn8iYX'
 * const book = new AddressBook({ self })
 * await book.learn([`/dns4/peer.example/tcp/9096/p2p/${other}`])
 * console.log(book.addressesOf(other).length) // 1
 * ```
 */

export { isLoopback } from '@cluster/interface'
export { AddressBook, type AddressBookOptions } from './address-book.ts'
export {
  type ConnectionsConfig,
  type ConnectionsDeps,
  type DialAttempt,
  defaultConnectionsConfig,
  PeerConnections,
} from './connections.ts'
export { adviceFor, dialCause, explainDialError } from './dial-error.ts'
export { parsePeerAddress, parsePeerstore } from './file-format.ts'
export { CRDT_PEER_TEXT, isCrdtPeer } from './foreign-protocols.ts'
export { isAmong } from './is-among.ts'
export { observedAddresses, usableFrom, withoutLoopback, withPeerId, withPortMapping } from './own-addresses.ts'
export { typedPeerId } from './typed-peer-id.ts'
