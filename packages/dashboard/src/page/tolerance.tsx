import { failureToleranceOf } from '@cluster/health'
import type { ClusterOverview } from '@cluster/interface'
import { useContext } from 'preact/hooks'
import { Panel } from './components.tsx'
import { Message } from './message.tsx'
import { IsCurrent } from './staleness.tsx'
import { texts } from './texts.ts'

/** How many failures the content and the writes survive, and what one more would take. */
export const Tolerance = ({ overview }: { overview: ClusterOverview }) => {
  const lines = failureToleranceOf(overview)?.lines
  if (!useContext(IsCurrent) || lines === undefined) return null
  return (
    <Panel title={texts.overview.tolerance} class="tolerance">
      {lines.map(({ summary, detail }) => (
        <p key={summary}>
          <b>{summary}</b>: <Message text={detail} />.
        </p>
      ))}
    </Panel>
  )
}
