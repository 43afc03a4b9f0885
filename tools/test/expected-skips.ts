/** The only skips that CI accepts. `.ci/run` installs what all other tests need. */
const EXPECTED_SKIPS: readonly { readonly reason: string; readonly under: string }[] = [
  // CI does not build Go's own cluster. `gopeer` and the recordings of Go stand in for it.
  { reason: "needs Go's ipfs-cluster-service in GO_CLUSTER_SERVICE", under: 'tests/interop/' },
  // The embedded node's repair has its own tests, in read-back.integration.test.ts of that package.
  {
    reason: 'this implementation cannot corrupt a block',
    under: 'packages/ipfs-connector/test/embedded.integration.test.ts',
  },
]

export const isExpectedSkip = (file: string, reason: string): boolean =>
  EXPECTED_SKIPS.some((skip) => skip.reason === reason && file.startsWith(skip.under))
