import { joinedCluster, removeAndReturn } from './joined-cluster.ts'
import type { Scenario } from './scenario.ts'

/** A random member is removed, while running or after a crash, and rejoins. */
export const returning: Scenario = async (stage) => {
  const { random } = stage
  const cluster = await joinedCluster(stage, { name: 'left and joined', peers: 3, earlyPins: 100 })
  return async (round) => {
    const gone = random.pick(cluster.members)
    if (round % 2 === 1) await gone.kill()
    await removeAndReturn(cluster, gone, random.pick(cluster.members.filter((peer) => peer !== gone)))
  }
}

/** The control scenario, with no faults. If it fails, the harness is broken or the machine is too slow. */
export const quiet: Scenario = async (stage) => {
  const cluster = await joinedCluster(stage, { name: 'left alone', peers: 3, earlyPins: 100 })
  return () => cluster.makesProgress()
}
