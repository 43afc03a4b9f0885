// Mirrors the pinset of a cluster: reads it once, then follows its changes. `node follow.ts [host,host…]`
import { type Pin, PinType } from '@cluster/interface'
import { createClient, RestError } from '@cluster/rest-api/client'

const [, , hosts = '/ip4/127.0.0.1/tcp/9094'] = process.argv
const client = createClient({ host: hosts.split(',') })
const mirror = new Map<string, Pin>()
/** Log index of the last mirrored change. After a failover, the client resumes from this index on the next peer. */
let index = 0

const readAll = async () => {
  mirror.clear()
  const onAge = ({ appliedIndex }: { appliedIndex: number }) => {
    index = appliedIndex
  }
  for await (const pin of client.allocations(PinType.all, { onAge })) mirror.set(pin.cid, pin)
  console.log(`${mirror.size} pins at index ${index}`)
}

const follow = async () => {
  for await (const change of client.changes({ since: index })) {
    if (change.type === 'replaced') return readAll() // the peer no longer has all changes since `index`
    if (change.type === 'pin') mirror.set(change.pin.cid, change.pin)
    else mirror.delete(change.cid)
    index = change.index
    console.log(`${change.type} at index ${index}: ${mirror.size} pins`)
  }
}

await readAll()
for (;;) {
  try {
    await follow()
  } catch (err) {
    if (!(err instanceof RestError)) throw err
    console.log(`connection lost: ${err.message}`)
    await new Promise((resolve) => setTimeout(resolve, 1_000))
  }
}
