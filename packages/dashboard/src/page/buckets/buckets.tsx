import type { AccountBucket } from '@cluster/interface'
import { bytes } from '../../format.ts'
import { Empty, TableHead } from '../components.tsx'
import { Pending } from '../pending.tsx'
import { usePolled } from '../poll.ts'
import { route, to } from '../route.ts'
import { server } from '../server.ts'
import type { NavItem } from '../shell.tsx'
import { may } from '../viewer.ts'
import { BucketPage } from './objects.tsx'
import { bucketTexts as t } from './texts.ts'

const POLL_MS = 5_000
/** An administrator's list reads every account, and the first bucket is a rare event. */
const PRESENCE_POLL_MS = 60_000
const MAX_LISTED = 500

export const BUCKETS: NavItem = { name: 'buckets', icon: 'folder', path: ['buckets'] }

/** Whether the viewer can see a bucket. Undefined until the peer has answered. */
export function useHasBuckets(): boolean | undefined {
  const { value, error } = usePolled(
    async (signal) => may('read') && (await server.buckets({ signal })).length > 0,
    PRESENCE_POLL_MS,
  )
  return value ?? (error === undefined ? undefined : false)
}

const BucketTable = ({ buckets }: { buckets: readonly AccountBucket[] }) => (
  <table class="records">
    <TableHead names={[t.name, t.objects, t.size]} />
    <tbody>
      {buckets.map(({ account, name, objects, bytes: size }) => (
        <tr key={`${account} ${name}`}>
          <th scope="row">
            <a href={to(['buckets', account, name])}>{name}</a>
            {may('admin') && <small>{account}</small>}
          </th>
          <td>{t.objectCount(objects)}</td>
          <td>{bytes(size)}</td>
        </tr>
      ))}
    </tbody>
  </table>
)

const BucketList = () => {
  const { value: buckets, error } = usePolled((signal) => server.buckets({ signal }), POLL_MS)
  return (
    <>
      <h1>{t.title}</h1>
      <div class="panel listing">
        {buckets === undefined && <Pending error={error} />}
        {buckets?.length === 0 && <Empty>{t.none}</Empty>}
        {buckets && buckets.length > 0 && <BucketTable buckets={buckets.slice(0, MAX_LISTED)} />}
        {buckets && buckets.length > MAX_LISTED && <Empty>{t.more(buckets.length - MAX_LISTED)}</Empty>}
      </div>
    </>
  )
}

export const BucketsPage = () => {
  const { path, query } = route.value
  const [, account, bucket] = path
  if (account === undefined || bucket === undefined) return <BucketList />
  const folder = { account, bucket, prefix: query.get('prefix') ?? '' }
  return <BucketPage key={JSON.stringify(folder)} {...folder} />
}
