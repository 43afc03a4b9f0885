import { lockFolder } from '@cluster/runtime/lock'
import { NEEDS_LINUX } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

it('upgrade-check says so if it cannot ask a running peer about the other members', NEEDS_LINUX, async () => {
  const { folder, lines } = upgradedPeer({ ipfs_connector: { embedded: { network: 'private' } } })
  const lock = await lockFolder(folder)
  onTestFinished(() => lock.release())
  expect(await lines('backups', { CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: `/unix${folder}/nobody-listens` })).toEqual([
    expect.stringMatching(/^WARN.*cannot ask the running peer.*refuse `save`/s),
  ])
})
