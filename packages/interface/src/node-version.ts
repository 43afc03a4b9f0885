/** Older Node releases lack features that the packages use, and some calls would hang without an error. */
const version: string | undefined = globalThis.process?.versions?.node
const [major = 0, minor = 0] = version?.split('.').map(Number) ?? []
if (version !== undefined && (major < 24 || (major === 24 && minor < 14)))
  throw new Error(`IPFS Cluster requires Node 24.14 or newer (found ${version})`)
