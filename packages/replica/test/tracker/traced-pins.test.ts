import { encodeLogOp, PinState } from '@cluster/consensus-raft'
import { withTraces } from '@cluster/consensus-raft/harness'
import { type CidText, type Pin, pinOf, type Tracing } from '@cluster/interface'
import { completeFake } from '@cluster/peer-kit/harness'
import { memoryStores } from '@cluster/pinset'
import { silentLogger } from '@cluster/runtime'
import { cidOf, FakeIpfs, VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { TracedPins } from '../../src/tracker/traced-pins.ts'

const trace = (n: number) => `00-${String(n).padStart(32, '0')}-0000000000000001-01`

it('an IPFS pin is attached to the trace of the last request that wrote it, if that is traced', async () => {
  const steps: [CidText, string | undefined][] = []
  const tracing: Tracing = {
    request: () => {},
    step: (_, run, { parent, fields } = {}) => {
      steps.push([String(fields?.cid), parent])
      return run()
    },
    current: () => undefined,
  }
  const pinset = await PinState.open({ stores: memoryStores(), clock: new VirtualClock(), logger: silentLogger })
  const traced = new TracedPins(tracing)
  const [state, ipfs] = [withTraces(pinset, traced.record), traced.ipfs(completeFake(new FakeIpfs('ipfs')))]
  pinset.onChange((changes) => traced.forgetFormer(changes))
  const [a, b] = [pinOf(cidOf('a')), pinOf(cidOf('b'))]
  let index = 0
  const write = async (pin: Pin, by?: string) => {
    const data = encodeLogOp({ type: 'pin', pin, trace: by })
    await state.apply([{ index: ++index, term: 1, type: 0, data }])
    await ipfs.pin(pin)
  }
  await write(a, trace(1))
  await write(b, trace(2))
  await write(a, trace(3))
  await write(b)
  expect(steps).toEqual([
    [a.cid, trace(1)],
    [b.cid, trace(2)],
    [a.cid, trace(3)],
    [b.cid, undefined],
  ])
  const [damaged] = await state.apply([{ index: ++index, term: 1, type: 0, data: Uint8Array.of(1, 2, 3) }])
  expect(damaged).toMatchObject({ type: 'ignored' })
  await pinset.close()
})
