import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { endianness, networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { NEEDS_LINUX, NEEDS_ROOT, needs } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ownerOf, rowKeysOf, scan } from '../src/http/socket-owner.ts'

describe('in a socket table', needs('a little-endian machine', endianness() === 'LE'), () => {
  const HEADER = '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n'
  const CLIENT = '0100007F:9C40 0100007F:2386'
  const keys = rowKeysOf({ remoteAddress: '127.0.0.1', remotePort: 40_000, localAddress: '127.0.0.1', localPort: 9094 })
  const row = (ends: string, uid: number, inode = 7) =>
    `   1: ${ends} 01 00000000:00000000 00:00000000 00000000 ${String(uid).padStart(5)}        0 ${inode} 1 0 20 4 -1\n`
  const OTHERS = [
    '0100007F:2386 0100007F:9C40',
    '0200007F:9C40 0100007F:2386',
    '0100007F:9C40 0200007F:2386',
    '0100007F:9C40 0100007F:2387',
    '00000000:2386 00000000:0000',
  ]
  const newFolder = () => {
    const folder = mkdtempSync(join(tmpdir(), 'tables-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    return folder
  }
  const ownerIn = async (rows: readonly string[], folder = newFolder()) => {
    writeFileSync(join(folder, 'tcp'), HEADER + rows.join(''))
    return (await scan([keys], [join(folder, 'tcp'), join(folder, 'tcp6')]))[0]
  }

  test("only the client's own open socket counts, wherever its row is", async () => {
    const folder = newFolder()
    const others = fc.array(fc.constantFrom(row(CLIENT, 0, 0), ...OTHERS.map((ends) => row(ends, 0))), {
      minLength: 1,
      maxLength: 120,
      size: 'max',
    })
    await fc.assert(
      fc.property(others, others, fc.integer({ min: 1, max: 2 ** 31 - 1 }), async (before, after, uid) => {
        expect(await ownerIn([...before, row(CLIENT, uid), ...after], folder)).toBe(uid)
        expect(await ownerIn([...before, ...after], folder)).toBe('gone')
      }),
    )
  })

  test('the owner is unknown only if the tables are missing or empty', async () => {
    const folder = newFolder()
    expect([await ownerIn([]), await scan([keys], [join(folder, 'none')])]).toEqual(['unknown', ['unknown']])
    await expect(scan([keys], [folder])).rejects.toMatchObject({ code: 'EISDIR' })
  })
})

const listenOn = async (host: string) => {
  const server = createServer({ allowHalfOpen: true }, (socket) => onTestFinished(() => void socket.destroy()))
  await once(server.listen(0, host), 'listening')
  onTestFinished(() => void server.close())
  return { server, port: (server.address() as AddressInfo).port }
}

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'))

describe('another user is recognized', NEEDS_ROOT, () => {
  test.each([
    ['127.0.0.1', '127.0.0.1'],
    ['127.0.0.2', '127.0.0.2'],
    ['127.0.0.1', '::ffff:127.0.0.1'],
    ['::ffff:127.0.0.1', '127.0.0.1'],
    ['::1', '::1'],
  ])('on %s, if it connects to %s', needs('IPv6 on loopback', hasIpv6), async (listener, target) => {
    const { server, port } = await listenOn(listener)
    const client = spawn(process.execPath, ['-e', `process.setuid(4321); net.connect(${port}, '${target}').resume()`])
    onTestFinished(() => void client.kill())
    const [socket] = await once(server, 'connection')
    expect(await ownerOf(socket)).toBe(4321)
  })
})

test('each of many new connections is looked up once', NEEDS_LINUX, async () => {
  const { server, port } = await listenOn('127.0.0.1')
  const sockets: Socket[] = []
  const accepted = new Promise((resolve) => server.on('connection', (each) => sockets.push(each) === 200 && resolve(0)))
  for (let n = 0; n < 200; n++) connect(port, '127.0.0.1').resume()
  await accepted
  const expected = sockets.map(() => process.geteuid?.())
  expect(await Promise.all(sockets.map(ownerOf))).toEqual(expected)
  expect(sockets.map(ownerOf)).toEqual(expected)
})

test('a socket that another user has closed is not taken for root, whose uid it shows', NEEDS_ROOT, async () => {
  const { server, port } = await listenOn('127.0.0.1')
  const script = `process.setuid(4321); net.connect(${port}, '127.0.0.1', () => process.exit())`
  const client = spawn(process.execPath, ['-e', script])
  const [[socket]] = await Promise.all([once(server, 'connection'), once(client, 'exit')])
  expect(await ownerOf(socket)).toBe('gone')
})

const hasNamespaces = spawnSync('unshare', ['--user', 'true']).status === 0

test('the overflow uid is nobody in a user namespace', needs('user namespaces', hasNamespaces), async () => {
  // Without a map, the server sees every user as the overflow uid, and so does its own `geteuid`.
  const script = `const { ownerOf } = await import(${JSON.stringify(import.meta.resolve('../src/http/socket-owner.ts'))})
    const server = net.createServer(async (socket) => socket.end(String(await ownerOf(socket))))
    server.listen(0, '127.0.0.1', () => process.stdout.write(String(server.address().port)))`
  const server = spawn('unshare', ['--user', process.execPath, '-e', script])
  onTestFinished(() => void server.kill())
  const [port] = await once(server.stdout, 'data')
  expect(String(await once(connect(Number(port), '127.0.0.1'), 'data'))).toBe('unmapped')
})

test('without a user namespace, the overflow uid is a user like any other', NEEDS_ROOT, async () => {
  const { server, port } = await listenOn('127.0.0.1')
  const client = spawn(process.execPath, ['-e', `process.setuid(65534); net.connect(${port}, '127.0.0.1').resume()`])
  onTestFinished(() => void client.kill())
  const [socket] = await once(server, 'connection')
  const isMapped = readFileSync('/proc/self/uid_map', 'utf8').includes('4294967295')
  expect(await ownerOf(socket)).toBe(isMapped ? 65_534 : 'unmapped')
})
