/**
 * This process runs inside the namespaces of one lab host. It keeps them alive, because the kernel removes a namespace
 * when its last process exits. It also serves the host's DNS, and forwards connections from outside the namespace to
 * ports on this host.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readlinkSync, rmSync, writeFileSync } from 'node:fs'
import { connect, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { serveNames } from './dns.ts'

/**
 * A message from the test to this process. It contains either DNS names with their addresses, or a local port. A port
 * is sent together with a server handle, and this process forwards that server's connections to the port.
 */
export type ToInside = { readonly names: Readonly<Record<string, string>> } | { readonly port: number }

let names: Readonly<Record<string, string>> | undefined

function forward(server: Server, port: number): void {
  server.on('connection', (near: Socket) => {
    // Nagle's algorithm would delay small requests.
    const far = connect({ port, host: '127.0.0.1', noDelay: true })
    near.setNoDelay()
    // An error on one side also closes the other.
    near.on('error', () => undefined).on('close', () => far.destroy())
    // A slow client may not have read the end of the response yet.
    far.on('error', () => undefined).on('close', (hadError) => (hadError ? near.destroy() : near.destroySoon()))
    near.pipe(far).pipe(near)
  })
}

/** Points the resolver at the local DNS server. Only affects this host, which has its own mount namespace. */
function useLocalDns(): void {
  const folder = mkdtempSync(join(tmpdir(), 'lab-dns-'))
  const file = join(folder, 'resolv.conf')
  writeFileSync(file, 'nameserver 127.0.0.1\n')
  execFileSync('mount', ['--bind', file, '/etc/resolv.conf'])
  rmSync(folder, { recursive: true })
}

/** Exits, first killing any programs that an aborted test left running on this host. */
function shutDown(): never {
  const here = readlinkSync('/proc/self/ns/net')
  for (const pid of readdirSync('/proc').map(Number)) {
    if (!(pid > 0) || pid === process.pid) continue
    try {
      if (readlinkSync(`/proc/${pid}/ns/net`) === here) process.kill(pid, 'SIGKILL')
    } catch {
      // The process has already exited.
    }
  }
  process.exit()
}

process.on('message', async (message: ToInside, server?: Server) => {
  if ('port' in message) {
    if (server) forward(server, message.port)
  } else {
    const isFirst = names === undefined
    names = message.names
    if (isFirst) {
      useLocalDns()
      await serveNames((name) => names?.[name])
    }
  }
  process.send?.('done')
})
process.on('disconnect', shutDown)
process.send?.('inside')
