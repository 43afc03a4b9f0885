import { once } from 'node:events'
import { connect, createServer } from 'node:net'

/**
 * The two ends of one download over plain TCP, each for a host of the lab. `plain-tcp.ts BYTES` prints a line once it
 * listens. `plain-tcp.ts BYTES ADDRESS` downloads, and prints the milliseconds from its request to the last byte.
 */
const PORT = 7000
const [, , size, address] = process.argv
const bytes = Number(size)

if (address === undefined) {
  const server = createServer((socket) => {
    server.close()
    socket.once('data', () => socket.end(Buffer.alloc(bytes)))
  })
  server.listen(PORT, () => console.log('listening'))
} else {
  const socket = connect(PORT, address)
  await once(socket, 'connect')
  const from = performance.now()
  socket.write('?')
  await once(socket.resume(), 'end')
  if (socket.bytesRead !== bytes) throw new Error(`${address} sent ${socket.bytesRead} of ${bytes} bytes`)
  console.log(performance.now() - from)
}
