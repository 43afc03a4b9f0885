/** The advice logged when no leader is elected in time (docs/internals/go/cli.md#a-start-that-fails). Names the missing peers. */
export const startTips = (
  waitedMs: number,
  missing: string,
): string => `***** ipfs-cluster consensus start timed out (tips below) *****

**************************************************
This peer was not able to become part of the cluster within ${waitedMs / 1000} s.
${missing === '' ? 'All listed peers are reachable, but no leader was elected.' : missing}

There might be several reasons for this:

  - The other peers are not running yet: start a majority of them within wait_for_leader_timeout.
  - Their addresses are wrong or missing: check the peerstore file.
  - The secret differs: all peers need the same cluster.secret.
  - init_peerset differs: all peers need the same list of ids.

No data was lost: fix the cause and restart the peer. \`ipfs-cluster-service doctor\` checks all of the above.
**************************************************
`
