import { ALL, account } from '@cluster/account-service/harness'
import { pinOf } from '@cluster/interface'
import { isBackupChunk } from '@cluster/publishing/harness'
import { blocks, leaf, node } from '@cluster/replica/harness'
import { expect, it } from 'vitest'
import { backupOf } from '../accounts/support.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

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
