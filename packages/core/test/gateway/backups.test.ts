import { pinOf, storedPinJson } from '@cluster/interface'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { isBackupChunk } from '../../../publishing/src/check/backups.ts'
import { ALL, account, backupOf } from '../accounts/support.ts'
import { blocks, leaf, node } from '../support/dags.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

const PINS = `${storedPinJson(pinOf('cid'))}\n`.repeat(3)

it('recognizes the last chunk of a backup at any offset, also in a UnixFS leaf', async () => {
  const { cluster } = await virtualPeer()
  await (await account(cluster, 'alice')).pin(pinOf(`${leaf('a')}`))
  await cluster.accounts.createToken({ account: 'alice', scopes: ALL })
  await cluster.pin(pinOf(`${leaf('b')}`))
  const backup = await backupOf(cluster)
  const lines = backup.trimEnd().split('\n')
  expect(new Set(lines.map((line) => line.split('"')[1])).size).toBe(5)
  for (const text of [`${backup}</pre>`, `{"msg":"saved"}\n${backup}`])
    expect(isBackupChunk(Buffer.from(text))).toBe(false)
  for (let offset = 0; offset <= backup.indexOf('{"backup"'); offset++) {
    const data = Buffer.from(backup.slice(offset))
    const wrapped = blocks.get(`${node({ type: 'file', data })}`) ?? Buffer.of()
    expect([data, wrapped].map(isBackupChunk), `${offset}`).toEqual([true, true])
  }
})

it('recognizes a full chunk of pins at any offset', () => {
  const text = Buffer.from(PINS.repeat(200))
  for (let offset = 0; offset <= PINS.length / 3; offset++)
    expect(isBackupChunk(text.subarray(offset, offset + 65_536)), `${offset}`).toBe(true)
})

it.each([
  PINS,
  `${PINS}These are pins.\n`,
  `\n${PINS}</pre>`,
  `{"msg":"listing"}\n${PINS}`,
  '{"request":{"method":"GET"}}\n{"account":{"name":"alice"}}\n',
  '{"backup":{"format":1,"files":3}}\n',
  `A pin looks like this:\n${storedPinJson(pinOf('cid'))}\n`,
])('does not take similar text for a backup: %j', (text) => {
  expect(isBackupChunk(Buffer.from(text))).toBe(false)
})

it('does not take arbitrary bytes for a backup', () => {
  const start = fc.constantFrom('', '\n', '}\n', '}\n{"token":{')
  fc.assert(
    fc.property(start, fc.uint8Array(), (text, rest) => !isBackupChunk(Buffer.concat([Buffer.from(text), rest]))),
  )
})
