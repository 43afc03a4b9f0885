import { type PinsetDivergence, pinOf } from '@cluster/interface'
import { memoryStores, pinsOfBackup } from '@cluster/pinset'
import { EntryType, MemoryNetwork } from '@cluster/raft'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { encodeLogOp } from '../../src/log/log-op.ts'
import { PinState } from '../../src/log/pin-state.ts'
import { Quarantine } from '../../src/session/quarantine.ts'
import { TransportGate } from '../../src/session/transport-gate.ts'

const APPLIED = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const ONLY_IN_LOG = 'QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq'
const DIVERGENCE = { index: 1, majority: ['a', 'b'] }

const entry = (index: number, type: 'pin' | 'unpin', cid: string) => ({
  index,
  term: 1,
  type: EntryType.command,
  data: encodeLogOp({ type, pin: pinOf(cid) }),
})

it('a peer that crashed before saving its pins saves them on restart, including those only in its log', async () => {
  const [clock, logger] = [new VirtualClock(), new MemoryLogger()]
  const log = [entry(1, 'pin', APPLIED), entry(2, 'pin', ONLY_IN_LOG), entry(3, 'unpin', APPLIED)]
  const state = await PinState.open({ stores: memoryStores(), clock, logger })
  onTestFinished(() => state.close())
  await state.apply(log.slice(0, 1))
  let marker: PinsetDivergence = DIVERGENCE
  let saved = ''
  const quarantine = new Quarantine({
    quarantine: {
      read: async () => marker,
      async write(divergence) {
        marker = divergence
      },
      async savePins(backup) {
        saved = (await Array.fromAsync(backup)).join('')
        return 'saved.json'
      },
    },
    state,
    raft: { entriesAfter: (index) => log.slice(index) },
    raftGate: new TransportGate(new MemoryNetwork().transport('self')),
    membership: { stop() {} },
    comparison: { async startAndCompare() {}, async stop() {}, distrusts: () => false, onDiverged() {} },
    async stopWork() {},
    clusterId: () => undefined,
    clock,
    logger,
  })
  await quarantine.start()
  expect(marker).toEqual({ ...DIVERGENCE, file: 'saved.json' })
  const pins = await Array.fromAsync(pinsOfBackup(ReadableStream.from([Buffer.from(saved)]), 'saved.json'))
  expect(pins.flat().map(({ cid }) => cid)).toEqual([ONLY_IN_LOG, APPLIED])
})
