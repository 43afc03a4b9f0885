/** The fix that `doctor` and the daemon suggest when Kubo is unreachable. */
export const IPFS_UNREACHABLE_FIX =
  'start the IPFS daemon, or correct ipfs_connector.ipfshttp.node_multiaddress. To run without Kubo, use ' +
  '`ipfs-cluster-service init --ipfs embedded` on a new peer, or replace the ipfshttp section with `"embedded": {}`'

export const FOLLOWER_IPFS_FIX = 'start the IPFS daemon, set CLUSTER_IPFSHTTP_NODEMULTIADDRESS, or use --ipfs embedded'
