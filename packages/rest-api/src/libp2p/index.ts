export { createApiHost } from './api-host.ts'
export { createDialer, type Libp2pDialer } from './dialer.ts'
export { serveLibp2p } from './serve.ts'
