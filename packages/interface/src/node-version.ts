/** Older Node releases lack features that the packages use, and some calls would hang without an error. */
const version: string | undefined = globalThis.process?.versions?.node
if (version !== undefined && Number.parseInt(version, 10) < 26)
  throw new Error(`IPFS Cluster requires Node 26 or newer (found ${version})`)
