import { spawn } from 'node:child_process'
import { once } from 'node:events'

export interface Relay extends Disposable {
  readonly port: number
}

/** Forwards a new loopback port to `port`, so that the requests arrive from another user or another address. */
export async function startRelay(port: number, as: { readonly uid?: number; readonly from?: string }): Promise<Relay> {
  const target = JSON.stringify({ port, host: '127.0.0.1', localAddress: as.from, noDelay: true })
  const script = `
    ${as.uid === undefined ? '' : `process.setuid(${as.uid})`}
    const server = net.createServer({ noDelay: true }, (near) => stream.pipeline(near, net.connect(${target}), near, () => {}))
    server.listen(0, '127.0.0.1', () => process.stdout.write(String(server.address().port)))
    process.stdin.resume().on('end', () => process.exit())`
  const child = spawn(process.execPath, ['-e', script], { stdio: ['pipe', 'pipe', 'inherit'] })
  const [text] = await once(child.stdout, 'data')
  return { port: Number(String(text)), [Symbol.dispose]: () => void child.kill() }
}
