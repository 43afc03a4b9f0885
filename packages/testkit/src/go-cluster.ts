/**
 * Go's daemon always asks the local router for a port mapping, so it runs only where there is no route out:
 * docs/internals/testing.md#no-outside-network.
 */
import { spawnSync } from 'node:child_process'
import { networkInterfaces } from 'node:os'

/** A link with both ends in one namespace. mDNS needs an interface other than loopback. */
const DEAD_END = 'dead-end'
const SET_UP = `
  ip link set lo up
  ip link add ${DEAD_END}0 type veth peer name ${DEAD_END}1
  ip address add 10.255.255.1/32 dev ${DEAD_END}0
  ip link set ${DEAD_END}0 up
  ip link set ${DEAD_END}1 up
  ip route add 224.0.0.0/4 dev ${DEAD_END}0
  exec "$@"`

/**
 * The command that runs Node.js in a new network namespace, where it may start Go's service. Undefined if no service is
 * supplied, or if this user cannot create the namespace.
 */
export function isolatedNode(): readonly [string, ...string[]] | undefined {
  const args = ['--net', 'sh', '-ec', SET_UP, 'sh']
  if (!process.env.GO_CLUSTER_SERVICE || spawnSync('unshare', [...args, 'true']).status !== 0) return undefined
  return ['unshare', ...args, process.execPath]
}

/** The path of Go's `ipfs-cluster-service`, if supplied. Throws if it could reach a network, and advises `command`. */
export function goClusterService(command: string): string | undefined {
  const program = process.env.GO_CLUSTER_SERVICE
  if (!program) return undefined
  for (const [name, addresses] of Object.entries(networkInterfaces()))
    if (!name.startsWith(DEAD_END) && addresses?.some(({ internal }) => !internal))
      throw new Error(
        `Go's service would contact the router on ${name}, so it needs a network namespace. Unset GO_CLUSTER_SERVICE, or run this on Linux with iproute2:\n` +
          `sudo env PATH="$PATH" GO_CLUSTER_SERVICE=${JSON.stringify(program)} ${command}`,
      )
  return program
}
