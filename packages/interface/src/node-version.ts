/** Older Node releases lack JavaScript features that all packages use, and some calls would hang without an error. */
const NODE_MIN = 24

const version: string | undefined = globalThis.process?.versions?.node
if (version !== undefined && Number.parseInt(version, 10) < NODE_MIN)
  throw new Error(`IPFS Cluster requires Node ${NODE_MIN} or newer (found ${version})`)
