import { mkdtemp, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { completeFake } from '@cluster/peer-kit/harness'
import { parseCid } from '@cluster/runtime/forms'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { VerifiedBlocks } from '../../src/blocks/verified.ts'
import { verifiedFile } from '../../src/blocks/verified-file.ts'

const CID = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const DAY = 86_400_000

it('lists a block under any of its CIDs for seven days, however often it is uploaded', async () => {
  const clock = new VirtualClock()
  const verified = new VerifiedBlocks({ ipfs: completeFake(), clock, logger: new MemoryLogger() })
  for (let day = 0; day < 7; day++) {
    verified.begin('upload')(CID)
    expect(verified.has(parseCid(CID).toV1().toString())).toBe(true)
    await clock.advance(DAY)
  }
  expect(verified.has(CID)).toBe(false)
})

it.each(['damage', 'an outage'])('ignores a read that began before %s', (event) => {
  let outages = 0
  const verified = new VerifiedBlocks({
    ipfs: completeFake({ outageCount: () => outages }),
    clock: new VirtualClock(),
    logger: new MemoryLogger(),
  })
  const onIntact = verified.begin('check')
  if (event === 'damage') verified.clear()
  else outages++
  onIntact(CID)
  expect(verified.has(CID)).toBe(false)
})

describe('after a clean stop', () => {
  async function stoppedPeer(ipfs: object = { isEmbedded: true }) {
    const folder = await mkdtemp(join(tmpdir(), 'verified-'))
    onTestFinished(() => rm(folder, { recursive: true }))
    const clock = new VirtualClock()
    const start = async () => {
      const verified = new VerifiedBlocks({
        ipfs: completeFake(ipfs),
        store: verifiedFile(folder),
        clock,
        logger: new MemoryLogger(),
      })
      await verified.load()
      return verified
    }
    const first = await start()
    first.begin('upload')(CID)
    await clock.advance(3 * DAY)
    await first.stop()
    return { start, clock, file: join(folder, 'verified-blocks') }
  }

  it('keeps the list for the rest of its window', async () => {
    const { start, clock } = await stoppedPeer()
    await clock.advance(3 * DAY)
    const verified = await start()
    expect(verified.has(CID)).toBe(true)
    await clock.advance(DAY)
    expect(verified.has(CID)).toBe(false)
  })

  it('loses the list if the next run crashes', async () => {
    const { start } = await stoppedPeer()
    await start()
    expect((await start()).has(CID)).toBe(false)
  })

  it('does not trust a node that may have crashed meanwhile', async () => {
    const { start } = await stoppedPeer({ outageCount: () => 0 })
    expect((await start()).has(CID)).toBe(false)
  })

  it('does not trust a node that finds its database damaged at the start', async () => {
    const ipfs = { isEmbedded: true, outageCount: () => 0 }
    const { start } = await stoppedPeer(ipfs)
    ipfs.outageCount = () => 1
    expect((await start()).has(CID)).toBe(false)
  })

  it.each([0, 5, 9, 21])('starts with an empty list if the file is cut to %i bytes', async (bytes) => {
    const { start, file } = await stoppedPeer()
    await truncate(file, bytes)
    expect((await start()).has(CID)).toBe(false)
  })
})
