/** Variables that keep tests on this machine: docs/internals/testing.md#no-outside-network. */

/** Replaces the public routers and bootstrap peers of an embedded node. */
export const NO_ROUTERS = { CLUSTER_EMBEDDED_ROUTERS: '[]', CLUSTER_EMBEDDED_BOOTSTRAP: '[]' } as const

/** The variables that pass the guard to a program that inherits no others. */
export const guardVariables = (): Record<string, string> =>
  Object.fromEntries(['NODE_OPTIONS', 'TEST_MACHINE'].map((name) => [name, process.env[name] ?? '']))
