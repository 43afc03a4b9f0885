import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readSecret } from '../src/index.ts'
import { readSecretFiles } from '../src/secrets.ts'

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'secrets-'))
})
afterAll(() => rm(folder, { recursive: true }))
const fileWith = async (text: string | Buffer): Promise<string> => {
  const path = join(folder, String(text.length))
  await writeFile(path, text)
  return path
}

describe('secrets in files', () => {
  it('set the variable without _FILE, with the trailing newline removed', async () => {
    const env = { CLUSTER_SECRET_FILE: await fileWith('\ufeffabc\r\n'), CLUSTER_RESTAPI_BASICAUTHCREDENTIALS_FILE: '' }
    readSecretFiles(env)
    expect(env).toMatchObject({ CLUSTER_SECRET: 'abc' })
    expect(env).not.toHaveProperty('CLUSTER_RESTAPI_BASICAUTHCREDENTIALS')
  })

  it('may be in UTF-16, as PowerShell writes them', async () => {
    const CLUSTER_SECRET_FILE = await fileWith(Buffer.from('\ufeffada:größe\r\n', 'utf16le'))
    expect(readSecret({ CLUSTER_SECRET_FILE }, 'CLUSTER_SECRET')).toBe('ada:größe')
  })

  it('are only read for variables that hold secrets', () => {
    const env = { CLUSTER_PEERNAME_FILE: '/nowhere', SECRET_FILE: '/nowhere' }
    readSecretFiles(env)
    expect(Object.keys(env)).toHaveLength(2)
  })

  it('are read on demand for a join token, which may be deleted after its use', async () => {
    expect(() => readSecretFiles({ CLUSTER_JOINTOKEN_FILE: join(folder, 'deleted') })).not.toThrow()
    expect(readSecret({ CLUSTER_JOINTOKEN_FILE: await fileWith('token\n') }, 'CLUSTER_JOINTOKEN')).toBe('token')
  })

  it('may be combined with an empty variable, but not with a non-empty one', async () => {
    const CLUSTER_SECRET_FILE = await fileWith('abcd')
    const env = { CLUSTER_SECRET: '', CLUSTER_SECRET_FILE }
    readSecretFiles(env)
    expect(env.CLUSTER_SECRET).toBe('abcd')
    const refuse = () => readSecretFiles({ CLUSTER_SECRET: 'hidden', CLUSTER_SECRET_FILE })
    expect(refuse).toThrow(/^CLUSTER_SECRET and CLUSTER_SECRET_FILE are both set\. Fix: remove one of them$/)
  })

  it.each([
    ['missing', () => join(folder, 'missing'), 'no such file'],
    ['empty', () => fileWith('\n'), 'is empty'],
    ['a folder', () => folder, 'directory'],
    ['large', () => fileWith('x'.repeat(70_000)), 'has more than 65536 bytes'],
    ['in Latin-1', () => fileWith(Buffer.from('ada:größe', 'latin1')), 'UTF-8'],
    ['only quotes', () => fileWith('""\n'), 'is empty'],
  ])('name the variable when the file is %s', async (_, path, why) => {
    const env = { CLUSTER_PRIVATEKEY_FILE: await path() }
    expect(() => readSecretFiles(env)).toThrow(new RegExp(`^CLUSTER_PRIVATEKEY_FILE: .*${why}`))
  })
})
