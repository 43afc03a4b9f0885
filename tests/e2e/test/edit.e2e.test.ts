import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'

it('edits pins, and warns when a command overwrites their options', async () => {
  await using cluster = await TestCluster.create()
  const [peer] = await cluster.addPeers(1)
  await cluster.startFixed()
  const ctl = async (words: readonly string[], stdin = '') => {
    const result = await runCommand(CTL, ['--host', peer?.restUrl ?? '', ...words], { stdin })
    expect(result.code, result.stdout + result.stderr).toBe(0)
    return result
  }
  const file = import.meta.filename
  const added = await ctl(['add', '-Q', '--name', 'tax', '--expire-in', '1d', '--metadata', 'a=1', file])
  expect(added.stderr).toBe('')
  const cid = added.stdout.trim()
  for (const words of [
    'tax --name taxes',
    '--all -r 1 --expire-in 2d',
    '--no-expiry --metadata b=2 -',
    '--with-metadata b=2 --remove-metadata a',
  ])
    expect((await ctl(['pin', 'edit', ...words.split(' ')], cid)).stdout).toMatch(
      /^1 changed, 0 failed\n.* undo \w+\n$/,
    )

  for (const words of [
    ['add', file],
    ['pin', 'update', '--no-status', cid, cid],
    ['pin', 'add', '-'],
  ]) {
    const { stderr } = await ctl(words, cid)
    expect(stderr).toMatch(/^warning: replaced options of .*: name, replication, metadata\..*\n.* undo \w+\n$/)
    await ctl(['undo', stderr.trim().split(' ').at(-1) ?? ''])
  }
  const { name, metadata, replication_factor_max } = JSON.parse((await ctl(['--json', 'pin', 'ls', cid])).stdout)
  expect([name, metadata, replication_factor_max]).toEqual(['taxes', { b: '2' }, 1])
})
