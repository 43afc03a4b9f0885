import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encodeLogOp, exportPins, levelStores, PinState } from '@cluster/core'
import { pinOf } from '@cluster/interface'
import { EntryType } from '@cluster/raft'
import { silentLogger, systemClock } from '@cluster/runtime'

const dog = 'QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq'
const cat = 'QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmma'

/** A committed log entry, as raft passes it to the state machine. */
const entry = (index: number, type: 'pin' | 'unpin', cid: string, name = '') => ({
  index,
  term: 1,
  type: EntryType.command,
  data: encodeLogOp({ type, pin: pinOf(cid, { name }) }),
})

export const run = async (print: (line: string) => void): Promise<void> => {
  const folder = await mkdtemp(join(tmpdir(), 'pinset-'))
  const state = await PinState.open({ stores: levelStores(folder), clock: systemClock, logger: silentLogger })
  state.onChange((changes) => print(`changed: ${changes.map(({ type }) => type).join(', ')}`))

  await state.apply([entry(1, 'pin', dog, 'dog'), entry(2, 'pin', cat, 'cat'), entry(3, 'unpin', dog)])
  print(`${state.count} pin, everything up to entry ${state.appliedIndex()}`)
  for await (const lines of exportPins(state.records())) print(`name: ${JSON.parse(lines).name}`)

  await state.close()
  await rm(folder, { recursive: true })
}
