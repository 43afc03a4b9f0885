/** Finds the user at the other end of a loopback connection, in the socket tables of Linux (see proc_net(5)). */

import { closeSync, openSync, readFileSync, readSync } from 'node:fs'
import type { Socket } from 'node:net'
import { endianness } from 'node:os'
import { setImmediate } from 'node:timers/promises'

/**
 * A uid. `gone`: no process holds the other end. `unknown`: this system does not tell. `unmapped`: it may be any user
 * outside this process's user namespace.
 */
export type Owner = number | 'gone' | 'unknown' | 'unmapped'

type Ends = Pick<Socket, 'remoteAddress' | 'remotePort' | 'localAddress' | 'localPort'>

/** `/proc/net` is a link to this directory, which systemd's `ProcSubset=pid` hides. */
const TABLES = ['/proc/self/net/tcp', '/proc/self/net/tcp6']
/** Any other error, such as EMFILE, could be provoked by a client, and must not admit it. */
const NO_TABLE = new Set(['ENOENT', 'EACCES', 'EPERM'])
/** How long a scan may hold up the event loop. The thread pool would need one turn of the loop for every 27 sockets. */
const SLICE_MS = 4

const MAPPED_PREFIX = Buffer.from('00000000000000000000ffff', 'hex')

/** The 16 bytes of a loopback address. That of IPv4 is mapped. */
function bytesOf(address: string): Buffer {
  if (address === '::1') return Buffer.from('1'.padStart(32, '0'), 'hex')
  return Buffer.concat([MAPPED_PREFIX, Buffer.from(address.replace('::ffff:', '').split('.').map(Number))])
}

/** The kernel prints an address as 32-bit words in the machine's byte order. */
function endText(address: Buffer, port = 0): string {
  const words = endianness() === 'LE' ? Buffer.from(address).swap32() : address
  return `${words.toString('hex')}:${port.toString(16).padStart(4, '0')}`.toUpperCase()
}

/** How the tables may show the client's socket. An IPv4 client can have a socket of either family, whatever ours has. */
export function rowKeysOf({ remoteAddress = '', remotePort, localAddress = '', localPort }: Ends): readonly string[] {
  const [from, to] = [bytesOf(remoteAddress), bytesOf(localAddress)]
  const starts = remoteAddress === '::1' ? [0] : [0, MAPPED_PREFIX.length]
  return starts.map((at) => `${endText(from.subarray(at), remotePort)} ${endText(to.subarray(at), localPort)}`)
}

/** Captures both ends, the uid and the inode. */
const ROW = /^ *\d+: (\S+ \S+) \S+ \S+ \S+ \S+ +(\d+) +-?\d+ (\d+) /gm

/** Yields whole lines. */
function* chunksOf(file: string): Generator<string> {
  let fd: number
  try {
    fd = openSync(file, 'r')
  } catch (err) {
    if (NO_TABLE.has((err as NodeJS.ErrnoException).code ?? '')) return
    throw err
  }
  try {
    const buffer = Buffer.allocUnsafe(4096)
    let rest = ''
    for (let length = readSync(fd, buffer); length > 0; length = readSync(fd, buffer)) {
      const text = rest + buffer.toString('latin1', 0, length)
      const end = text.lastIndexOf('\n') + 1
      rest = text.slice(end)
      yield text.slice(0, end)
    }
  } finally {
    closeSync(fd)
  }
}

/** Returns the owner of each connection, given by its row keys. It stops reading once it has found them all. */
export async function scan(connections: readonly (readonly string[])[], tables = TABLES): Promise<readonly Owner[]> {
  const wanted = new Map(connections.flatMap((keys, index) => keys.map((key) => [key, index] as const)))
  const found = new Map<number, number>()
  let hasRows = false
  let pauseAt = performance.now() + SLICE_MS
  for (const table of tables)
    for (const chunk of found.size < connections.length ? chunksOf(table) : []) {
      for (const [, key = '', uid, inode] of chunk.matchAll(ROW)) {
        hasRows = true
        const index = wanted.get(key)
        // A socket that its process has closed has no inode, and shows uid 0.
        if (index !== undefined && inode !== '0') found.set(index, Number(uid))
      }
      if (found.size === connections.length) break
      if (performance.now() < pauseAt) continue
      await setImmediate()
      pauseAt = performance.now() + SLICE_MS
    }
  // Working tables list at least our own listener. Those of WSL 1 are empty.
  return connections.map((_, index) => found.get(index) ?? (hasRows ? 'gone' : 'unknown'))
}

let running: Promise<unknown> = Promise.resolve()
let next: { readonly connections: (readonly string[])[]; readonly owners: Promise<readonly Owner[]> } | undefined

/** One scan runs at a time, and serves all connections that have arrived before it starts. */
async function inNextScan(keys: readonly string[]): Promise<Owner> {
  if (next === undefined) {
    const connections: (readonly string[])[] = []
    const owners = running.then(async () => {
      await setImmediate()
      next = undefined
      return scan(connections)
    })
    // The waiting requests get the error through `owners`. The next scan must run all the same.
    running = owners.catch(() => undefined)
    next = { connections, owners }
  }
  const index = next.connections.push(keys) - 1
  return (await next.owners)[index] ?? 'gone'
}

const ALL_UIDS = 2 ** 32 - 1

function textOf(file: string): string | undefined {
  try {
    return readFileSync(file, 'latin1')
  } catch (err) {
    if (NO_TABLE.has((err as NodeJS.ErrnoException).code ?? '')) return undefined
    throw err
  }
}

/** The tables show each user that the reader's namespace does not map as the overflow uid (see user_namespaces(7)). */
function mayBeUnmapped(uid: number): boolean {
  // systemd's `ProcSubset=pid` hides this file.
  if (uid !== Number(textOf('/proc/sys/kernel/overflowuid') ?? 65_534)) return false
  // A kernel without user namespaces has no map.
  const map = textOf('/proc/self/uid_map')
  return map !== undefined && [...map.matchAll(/\d+$/gm)].reduce((sum, [count]) => sum + Number(count), 0) < ALL_UIDS
}

async function lookUp(socket: Socket): Promise<Owner> {
  const keys = rowKeysOf(socket)
  const first = await inNextScan(keys)
  // The kernel can skip a row if another socket closes between two reads.
  const owner = first === 'gone' && !socket.destroyed ? await inNextScan(keys) : first
  return typeof owner === 'number' && mayBeUnmapped(owner) ? 'unmapped' : owner
}

const owners = new WeakMap<Socket, Owner>()

/** The owner of the client's end of a loopback connection. Returns a promise only for its first request. */
export function ownerOf(socket: Socket): Owner | Promise<Owner> {
  // A Unix socket has no port, and neither has a request that the program injects itself.
  if (process.platform !== 'linux' || socket.remotePort === undefined) return 'unknown'
  return (
    owners.get(socket) ??
    lookUp(socket).then((owner) => {
      owners.set(socket, owner)
      return owner
    })
  )
}
