import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { fakeApi, startServer } from './server-for-test.ts'

test.each([
  { page: 'whole-cluster', ca: 'ca.pem', name: 'cluster', servername: 'localhost' },
  { page: 'pinning-service', ca: 'pins.pem', name: 'pins', servername: 'pins.example.org' },
])('the certificate of $page passes strict checks, and serves TLS 1.2 and 1.3', async (recipe) => {
  const { page, ca, name, servername } = recipe
  await using folder = await mkdtempDisposable(join(tmpdir(), 'certificates-'))
  const run = (script: string) => promisify(execFile)('sh', ['-ec', script], { cwd: folder.path })
  const text = await readFile(join(import.meta.dirname, `../../../docs/operations/${page}.md`), 'utf8')
  const commands = text.match(/(?<=^\$ )(openssl (req|x509)|echo "subjectAltName).*/gm) ?? []
  await run(commands.join('\n').replaceAll('~/.ipfs-cluster/', ''))
  // Python verifies like this since 3.13.
  await run(`openssl verify -x509_strict -purpose sslserver -CAfile ${ca} ${name}.pem`)

  const files = { ssl_cert_file: join(folder.path, `${name}.pem`), ssl_key_file: join(folder.path, `${name}.key`) }
  const { port } = await startServer(fakeApi(), files)
  const client = { host: '127.0.0.1', port, servername, ca: await readFile(join(folder.path, ca)) }
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    const socket = connect({ ...client, maxVersion })
    await once(socket, 'secureConnect')
    expect(socket.getProtocol()).toBe(maxVersion)
    socket.destroy()
  }
})
