import { describe } from 'vitest'
import { MemoryPeers } from '../src/outage/memory-peers.ts'
import { OUTAGES } from '../src/outage/peers.ts'
import { testTable } from '../src/outage/run-table.ts'

for (const outage of OUTAGES)
  describe(`under steady uploads, with one of three peers ${outage}`, () =>
    testTable(outage, MemoryPeers.start, 'in memory'))
