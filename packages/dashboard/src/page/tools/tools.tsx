import type { ClusterOverview } from '@cluster/interface'
import { Backup } from './backup.tsx'
import { GarbageCollection } from './gc.tsx'
import { Rebalance } from './rebalance.tsx'
import { toolTexts } from './texts.ts'
import { Verify } from './verify.tsx'

export const ToolsPage = ({ overview }: { overview: ClusterOverview }) => (
  <>
    <h1>{toolTexts.title}</h1>
    <Backup />
    <Verify overview={overview} />
    <GarbageCollection overview={overview} />
    <Rebalance overview={overview} />
  </>
)
