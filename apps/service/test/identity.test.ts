import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it } from 'vitest'
import { formatIdentity, generateIdentity, loadIdentity, parseIdentity, saveIdentity } from '../src/identity.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const golden = () => JSON.parse(goldenText('identity.json'))
const OTHER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
const noNotice = () => {
  throw new Error('unexpected notice')
}
const load = (folder: string, env: Record<string, string> = {}) =>
  loadIdentity({ folder, env, legacy: undefined, notice: noNotice })

describe('identity.json', () => {
  it('from Go round-trips byte for byte', () => {
    expect(formatIdentity(parseIdentity(golden(), 'identity.json'))).toBe(goldenText('identity.json'))
  })

  it('is generated with an Ed25519 key and is only readable by its owner', async () => {
    const folder = temporaryFolder()
    const identity = await generateIdentity()
    await saveIdentity(folder, identity)
    expect(identity.id).toMatch(/^12D3KooW/)
    expect(statSync(join(folder, 'identity.json')).mode & 0o777).toBe(0o600)
    expect((await load(folder)).id).toBe(identity.id)
  })

  it('may hold an RSA key', async () => {
    const key = await generateKeyPair('RSA', 2048)
    const id = peerIdFromPrivateKey(key).toString()
    const private_key = Buffer.from(privateKeyToProtobuf(key)).toString('base64')
    expect(parseIdentity({ id, private_key }, 'identity.json').id).toMatch(/^Qm/)
  })

  it.each([
    [{ id: '' }, 'identity ID not set'],
    [{ private_key: '' }, 'no identity private_key set'],
    [{ id: 'x' }, 'id "x": error decoding cluster ID'],
    [{ private_key: 'y!' }, 'private_key: error decoding private_key'],
    [{ private_key: 'AAAA' }, 'private_key: error decoding private_key'],
    [{ id: OTHER }, 'identity ID does not match the private_key'],
  ])('with %j is rejected, naming the file', async (change, text) => {
    const folder = temporaryFolder()
    const file = join(folder, 'identity.json')
    writeFileSync(file, JSON.stringify({ ...golden(), ...change }))
    const failure = load(folder)
    await expect(failure).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
    await expect(failure).rejects.toThrow(`${file}: ${text}`)
    await expect(failure).rejects.not.toThrow(golden().private_key)
  })

  it('is rejected with the line and column if it is not JSON', async () => {
    const folder = temporaryFolder()
    writeFileSync(join(folder, 'identity.json'), '{"id": ')
    await expect(load(folder)).rejects.toThrow('(line 1, column 8)')
  })

  it('is reported if it is missing', async () => {
    await expect(load(temporaryFolder())).rejects.toMatchObject({ code: 'CONFIG_MISSING' })
  })
})

describe('CLUSTER_ID and CLUSTER_PRIVATEKEY', () => {
  it('override the file, and work without one', async () => {
    const folder = temporaryFolder()
    const env = { CLUSTER_ID: golden().id, CLUSTER_PRIVATEKEY: golden().private_key }
    expect((await load(folder, env)).id).toBe(golden().id)
    await saveIdentity(folder, await generateIdentity())
    expect((await load(folder, env)).id).toBe(golden().id)
  })

  it('must match', async () => {
    const folder = temporaryFolder()
    writeFileSync(join(folder, 'identity.json'), goldenText('identity.json'))
    await expect(load(folder, { CLUSTER_ID: OTHER })).rejects.toThrow('identity ID does not match the private_key')
  })
})

describe('a service.json from before release 0.11', () => {
  it('has its identity migrated to identity.json', async () => {
    const folder = temporaryFolder()
    const notices: string[] = []
    const options = { folder, env: {}, legacy: golden(), notice: (text: string) => void notices.push(text) }
    expect((await loadIdentity(options)).id).toBe(golden().id)
    expect(readFileSync(join(folder, 'identity.json'), 'utf8')).toBe(goldenText('identity.json'))
    expect(notices).toEqual([
      `NOTICE: identity information extracted from ${folder}/service.json and saved as ${folder}/identity.json.`,
    ])
  })

  it('is not migrated if its key does not match', async () => {
    const folder = temporaryFolder()
    const options = { folder, env: {}, legacy: { ...golden(), id: OTHER }, notice: noNotice }
    await expect(loadIdentity(options)).rejects.toThrow('does not match')
    expect(existsSync(join(folder, 'identity.json'))).toBe(false)
  })
})
