import { expect, it } from 'vitest'
import { Site } from '../support/site.ts'

it('does not repeat a pin that completed while the startup comparison was reading the pinset', async () => {
  const site = await Site.start()
  const cid = site.local('new')
  // Delay the second of the two pinset listings that the tracker makes at startup. The first listing finds an empty
  // pinset. The second starts after the tracker has read its ledger, which records the pins that the cluster created in
  // IPFS.
  const list = site.state.list.bind(site.state)
  const slow = Promise.withResolvers<void>()
  let lists = 0
  site.state.list = async function* (options) {
    if (++lists === 2) await slow.promise
    yield* list(options)
  }
  await site.restart()
  await site.pass(0)
  expect(lists).toBe(2)

  site.pin(cid)
  await site.pass(1_000)
  slow.resolve()
  await site.pass(1_000)
  expect(site.tracker.hasCompared).toBe(true)
  expect(site.logger.lines.filter(({ level }) => level !== 'debug').map(({ text }) => text)).toEqual(['IPFS: pinned'])
})
