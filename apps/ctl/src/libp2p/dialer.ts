/** The build puts this module in a separate file, so that libp2p is loaded only when the API is reached over libp2p. */
export { createDialer } from '@cluster/rest-api/libp2p'
