/**
 * Older releases of Node lack parts of JavaScript that all packages use, and some calls would wait for ever, without an
 * error.
 */
const NODE_MIN = 24

const version: string | undefined = globalThis.process?.versions?.node
if (version !== undefined && Number.parseInt(version, 10) < NODE_MIN)
  throw new Error(`the packages of IPFS Cluster need Node ${NODE_MIN} or newer, and this is ${version}`)
