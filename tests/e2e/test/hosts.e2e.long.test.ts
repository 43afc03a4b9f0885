import { describe } from 'vitest'
import { CHANGES } from '../lab/changes.ts'
import { LabCluster } from '../lab/cluster.ts'
import { labObstacle, missingProgram } from '../lab/namespace.ts'
import { seeEachOther, threeJoined } from '../lab/networks.ts'
import { row, step } from '../lab/row.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

const obstacle = await labObstacle()
const iptablesObstacle = obstacle ?? (await missingProgram('iptables'))

describe('network changes on a host', () => {
  for (const { title, expectToSurvive } of CHANGES) row(title, obstacle, (context) => expectToSurvive({}, context))

  row(
    'a leader that can send but not receive is replaced, and returns with all writes',
    iptablesObstacle,
    async (context) => {
      await using cluster = await LabCluster.create()
      const [first, second, third] = await threeJoined(cluster)
      await first.host.dropIncoming()
      const written = Array.from({ length: 20 }, (_, n) => cidOf(`write ${n}`))
      await step(context, 'writes', () => Promise.all(written.map((cid, n) => pin(n % 2 === 0 ? second : third, cid))))
      await first.host.acceptIncoming()
      await step(context, 'back', () => seeEachOther(cluster.peers))
      await step(context, 'write there', () => pin(first, cidOf('back')))
      await expectPins(first, written)
    },
  )
})
