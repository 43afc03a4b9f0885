import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { isObject, type JsonObject, setAt, valueAt } from '../config/walk.ts'

interface Probe {
  port: number
  close(): void
}

async function freeTcp(): Promise<Probe> {
  const server = createServer()
  await once(server.listen(0), 'listening')
  const address = server.address()
  return { port: typeof address === 'object' && address !== null ? address.port : 0, close: () => server.close() }
}

async function freeUdp(): Promise<Probe> {
  const socket = createSocket('udp4')
  socket.bind(0)
  await once(socket, 'listening')
  return { port: socket.address().port, close: () => socket.close() }
}

const LISTENERS: ReadonlyArray<readonly [string, string, string]> = [
  ['api', 'restapi', 'http_listen_multiaddress'],
  ['api', 'ipfsproxy', 'listen_multiaddress'],
  ['api', 'pinsvcapi', 'http_listen_multiaddress'],
  ['ipfs_connector', 'embedded', 'listen_multiaddress'],
]
const DEFAULT_PORTS: Readonly<Record<string, string>> = {
  restapi: '/ip4/127.0.0.1/tcp/9094',
  ipfsproxy: '/ip4/127.0.0.1/tcp/9095',
  pinsvcapi: '/ip4/127.0.0.1/tcp/9097',
  embedded: '/ip4/0.0.0.0/tcp/4001',
}

/** Assigns a free port to each listener in `file`. */
export async function withRandomPorts(file: JsonObject): Promise<void> {
  const probes: Probe[] = []
  const change = async (address: string): Promise<string> => {
    const [, before, protocol, after] = /^(.*)\/(tcp|udp)\/\d+(.*)$/.exec(address) ?? []
    const probe = await (protocol === 'udp' ? freeUdp() : freeTcp())
    probes.push(probe)
    return `${before}/${protocol}/${probe.port}${after}`
  }
  try {
    const listen = valueAt(file, ['cluster', 'listen_multiaddress'])
    const changed: string[] = []
    for (const address of Array.isArray(listen) ? listen : []) changed.push(await change(String(address)))
    setAt(file, ['cluster', 'listen_multiaddress'], changed)
    for (const [group, section, key] of LISTENERS) {
      if (!isObject(valueAt(file, [group, section]))) continue
      setAt(file, [group, section, key], await change(DEFAULT_PORTS[section] ?? ''))
    }
  } finally {
    // Close the sockets that reserved the ports only after all ports are chosen, so that no port is assigned twice.
    for (const probe of probes) probe.close()
  }
}
