import { type ClusterApi, pinOf } from '@cluster/interface'
import { expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'
import { fakeTerminal } from './terminal.ts'

it.each([
  ['--replication 2', 'say which pins'],
  ['--replication 2 --all photos', '--all cannot be combined'],
  ['--name photos --all', 'all these pins one name'],
  ['--name  photos', '--name is empty'],
  ['--no-expiry --expire-in 1d photos', '--no-expiry cannot be combined'],
])('pin edit refuses %s', async (words, message) => {
  const { host } = await startCluster()
  const result = await runProgram(['-l', host, 'pin', 'edit', ...words.split(' ')])
  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining(message) })
})

it.each([
  [['a'], ['a']],
  [['a', 'b'], []],
])('pin edit asks only about several pins, and takes no for an answer: %j', async (given, expected) => {
  const { api, host } = await startCluster()
  const edited: string[] = []
  const editPins: ClusterApi['editPins'] = async function* ({ names = [] }, _edit, options) {
    if (!options?.isDryRun) edited.push(...names)
    yield names.map((name) => ({ cid: '', name, change: 'change' as const, what: 'expiry', error: '' }))
  }
  Object.assign(api, { editPins })
  fakeTerminal('n')
  await runProgram(['-l', host, 'pin', 'edit', '--expire-in', '1d', ...given])
  expect(edited).toEqual(expected)
})

it('pin edit suggests the name that was probably meant', async () => {
  const { api, host } = await startCluster()
  await api.pin(pinOf('bafkqaaa', { name: 'photos' }))
  const editPins: ClusterApi['editPins'] = async function* () {
    yield [{ cid: 'fotos', name: '', change: 'keep', what: '', error: 'none of your pins has this name' }]
  }
  Object.assign(api, { editPins })
  expect(await runProgram(['-l', host, 'pin', 'edit', '--no-expiry', 'fotos'])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('Did you mean "photos"?'),
  })
})

it('pin edit selects by the metadata key __proto__, and sets it, like any other', async () => {
  const { api, host } = await startCluster()
  const received: string[] = []
  const editPins: ClusterApi['editPins'] = async function* ({ filter }, edit) {
    received.push(JSON.stringify([filter?.metadata, edit.metadata]))
    yield []
  }
  Object.assign(api, { editPins })
  await runProgram(['-l', host, 'pin', 'edit', '--yes', '--with-metadata', '__proto__=a', '--metadata', '__proto__=b'])
  expect(received).toEqual(['[{"__proto__":"a"},{"__proto__":"b"}]'])
})
