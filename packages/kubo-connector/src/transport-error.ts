/**
 * A request got no complete response, because of the connection or of a proxy in front of Kubo. Only this error means
 * that Kubo is unreachable. It never leaves this package: the circuit breaker turns it into IPFS_UNREACHABLE.
 */
export class TransportError extends Error {
  constructor(cause: unknown) {
    super('no response from IPFS', { cause })
  }
}
