import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { TestCluster } from '../src/cluster.ts'
import { runCommand } from '../src/command.ts'

const text = { type: 'string' }
const texts = { type: 'object', additionalProperties: text }
const object = (required: object, optional: object = {}) => ({
  type: 'object',
  required: Object.keys(required),
  properties: { ...required, ...optional },
})
const addresses = (minItems: number) => ({ type: 'array', items: text, uniqueItems: true, minItems, maxItems: 20 })
const PinStatus = object(
  {
    requestid: text,
    status: { ...text, enum: ['queued', 'pinning', 'pinned', 'failed'] },
    created: { ...text, format: 'date-time' },
    pin: object({ cid: text }, { name: { ...text, maxLength: 255 }, origins: addresses(0), meta: texts }),
    delegates: addresses(1),
  },
  { info: texts },
)

/**
 * What version 1.0.0 of the specification requires of responses. The suite would download it from GitHub. To use the
 * original, set PINNING_SPEC to the path of its `ipfs-pinning-service.yaml`.
 */
const SPEC = {
  openapi: '3.0.0',
  info: { title: 'responses', version: '1.0.0' },
  paths: {},
  components: {
    schemas: {
      PinStatus,
      PinResults: object({
        count: { type: 'integer', minimum: 0 },
        results: { type: 'array', items: PinStatus, uniqueItems: true, maxItems: 1_000 },
      }),
      Failure: object({ error: object({ reason: text }, { details: text }) }),
    },
  },
}

it('the pinning service passes the compliance suite for two accounts at once', async () => {
  // The suite pins CIDs whose content does not exist.
  await using kubo = await FakeKubo.start({ everythingExists: true })
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await peer.configure(WITH_ADMIN)
  await cluster.startFixed()
  const spec = join(cluster.folder, 'spec.json')
  await writeFile(spec, JSON.stringify(SPEC))
  const url = `http://127.0.0.1:${peer.setup.ports.pinsvc}`
  const check = async (account: string) => {
    const cwd = join(cluster.folder, account)
    await mkdir(cwd)
    const driver = join(import.meta.dirname, '../src/compliance.ts')
    const args = ['--conditions=@cluster/source', driver, '-s', url, await newAccount(peer, account)]
    const env = { PINNING_SPEC: process.env.PINNING_SPEC ?? spec, npm_package_name: 'compliance' }
    const { stdout, stderr } = await runCommand(process.execPath, args, { cwd, env })
    const results = await readFile(join(cwd, '127.0.0.1.json'), 'utf8').catch(() => '{}')
    expect(JSON.parse(results), stdout + stderr).toEqual({ total: 9, passed: 9, failed: 0, success: true })
  }
  const outcomes = await Promise.allSettled(['one', 'two'].map(check))
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
  expect((await adminOf(peer).requests()).requests).toEqual([])
})
