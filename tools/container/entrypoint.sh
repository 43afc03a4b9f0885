#!/bin/sh
# Container entry point. The arguments are those of ipfs-cluster-service, and the default command is `daemon`. On first
# start it writes the configuration from the CLUSTER_* environment variables and IPFS_CLUSTER_PEERS, a comma-separated
# list of the other peers' addresses. IPFS_CLUSTER_CONSENSUS selects raft or crdt.
set -e

user=ipfs
# An empty variable is unset. The program's own default lies outside the volume.
export IPFS_CLUSTER_PATH="${IPFS_CLUSTER_PATH:-/data/ipfs-cluster}"
folder=$IPFS_CLUSTER_PATH
command=
subcommand=
option=
joins=
[ "$1" != ipfs-cluster-service ] || shift
for word; do
  # The flags of another program, such as `sh -c`, do not name the directory.
  case $1 in ipfs-cluster-* | sh) command=$1 && break ;; esac
  case $option in
    -c | -config | --config) folder=$word ;;
    -l | -loglevel | --loglevel | -j | -bootstrap | --bootstrap) ;;
    -join | --join) joins=1 ;;
    *)
      case $word in
        -c=* | -config=* | --config=*) folder=${word#*=} ;;
        -join=* | --join=*) joins=1 ;;
        -h | -help | --help | -v | -version | --version) command=help ;;
        -*) option=$word && continue ;;
        *) if [ -z "$command" ]; then command=$word; else subcommand=${subcommand:-$word}; fi ;;
      esac
      ;;
  esac
  option=
done
[ -n "$command" ] || { command=daemon && set -- daemon "$@"; }

# Docker creates the directory of a bind mount as root, so the container starts as root and then drops its privileges.
if [ "$(id -u)" = 0 ] && group=$(id -g $user 2>/dev/null); then
  as_user="setpriv --reuid $user --regid $group --init-groups"
  mkdir -p "$folder"
  # A restore or `docker exec` as root leaves files in subdirectories. The depth limit skips an embedded node's blocks.
  usable='cd "$1" && [ -w . ] && [ -z "$(find . -maxdepth 3 ! -type l \( ! -readable -o ! -writable \( -type d -o -path "./*/*" \) \) -print -quit)" ]'
  if ! $as_user sh -c "$usable" sh "$folder" 2>/dev/null; then
    # A file that is mounted read-only keeps its owner, and may be readable all the same.
    chown -R -H -- "$user:$group" "$folder" || echo "warning: some files in $folder do not belong to user $user" >&2
  fi
  HOME=$(getent passwd $user | cut -d: -f6)
  export HOME
  exec $as_user sh "$0" "$@"
fi

case $command in
  daemon | init)
    if [ -d "$folder" ] && [ ! -w "$folder" ]; then
      echo "error: user $(id -u) cannot write to $folder. Fix: run \`chown -R $(id -u)\` on the volume and mount it read-write, or set fsGroup in Kubernetes" >&2
      exit 6
    fi
    ;;
esac
# Go's image defaults to crdt, so files that were written for it set CLUSTER_CRDT_* variables without naming the mode.
# Every `init` reads the variable, also one in a script for `sh -c`.
if [ -z "$IPFS_CLUSTER_CONSENSUS" ] && env | grep -q '^CLUSTER_CRDT_[A-Z_]*=.'; then
  if [ "$command" != daemon ] || [ ! -e "$folder/service.json" ]; then export IPFS_CLUSTER_CONSENSUS=crdt; fi
fi
# Only these commands have a use for an empty volume. The others should report it. --join needs no `init`.
case "$command $subcommand" in
  'daemon '* | 'state import') [ -n "$joins" ] || [ -e "$folder/service.json" ] || ipfs-cluster-service --config "$folder" init ;;
esac
case $1 in
  ipfs-cluster-* | sh) exec "$@" ;;
  *) exec ipfs-cluster-service "$@" ;;
esac
