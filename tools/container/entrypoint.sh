#!/bin/sh
# Container entry point; the default command is `daemon`. On first start it writes the configuration from the CLUSTER_*
# environment variables and IPFS_CLUSTER_PEERS, a comma-separated list of the other peers' addresses.
set -e

case ${1:-} in
  '' | -*) set -- daemon "$@" ;;
esac
if [ "$1" = daemon ] && [ ! -e "$IPFS_CLUSTER_PATH/service.json" ]; then
  ipfs-cluster-service init ${IPFS_CLUSTER_PEERS:+--peers "$IPFS_CLUSTER_PEERS"}
fi
case $1 in
  ipfs-cluster-* | sh) exec "$@" ;;
  *) exec ipfs-cluster-service "$@" ;;
esac
