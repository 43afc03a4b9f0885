import { generateKeyPairSync } from 'node:crypto'
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { base58btc } from 'multiformats/bases/base58'
import { identity } from 'multiformats/hashes/identity'
import type { Peer } from './peer.ts'

/** What `init` has written, and the variables that it ran with. */
interface Template {
  readonly env: Readonly<Record<string, string>>
  readonly files: readonly { name: string; text: string; mode: number }[]
}

const templates = new Map<string, Promise<Template>>()

/**
 * Initializes a peer. `init` costs a third as much CPU as the peer's whole life in a test, so it runs only for the first
 * peer of each kind. Later peers get copies of its files, with their own settings and identity.
 */
export async function quickInit(peer: Peer): Promise<void> {
  const { folder, consensus } = peer.setup
  const kind = [consensus, ...Object.keys(peer.initEnv)].join()
  const template = templates.get(kind)
  if (template === undefined) {
    const first = peer.init().then(() => templateOf(peer))
    templates.set(kind, first)
    await first
    return
  }
  const { env, files } = await template
  const own = new Map(Object.entries(env).map(([name, value]) => [value, peer.initEnv[name]]))
  const adapt = (text: string) => JSON.stringify(JSON.parse(text), (_, value) => own.get(value) ?? value, 2)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  for (const { name, text, mode } of files) {
    const content = name === 'identity.json' ? newIdentity() : name === 'service.json' ? adapt(text) : text
    await writeFile(join(folder, name), content, { mode, flag: 'wx' })
  }
}

async function templateOf({ setup: { folder }, initEnv }: Peer): Promise<Template> {
  const read = async (name: string) => {
    const file = join(folder, name)
    return { name, text: await readFile(file, 'utf8'), mode: (await stat(file)).mode }
  }
  return { env: initEnv, files: await Promise.all((await readdir(folder)).map(read)) }
}

/** Returns the text of an identity.json. */
function newIdentity(): string {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519', {
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'der' },
  })
  /** Encodes Ed25519 keys as libp2p's protobuf. In DER, the raw key is the last 32 bytes. */
  const encode = (...keys: Buffer[]) =>
    Buffer.concat([Buffer.of(0x08, 1, 0x12, 32 * keys.length), ...keys.map((key) => key.subarray(-32))])
  return JSON.stringify({
    id: base58btc.baseEncode(identity.digest(encode(publicKey)).bytes),
    private_key: encode(privateKey, publicKey).toString('base64'),
  })
}
