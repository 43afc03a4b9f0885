// Pins, lists and unpins through the typed client. `node client.ts [host]`
import { PinType } from '@cluster/interface'
import { createClient, RestError } from '@cluster/rest-api/client'

const CID = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const [, , host = '/ip4/127.0.0.1/tcp/9094'] = process.argv
const client = createClient({ host, timeoutMs: 10_000 })

console.log(`version ${await client.version()}`)
const pin = await client.pin(CID, { name: 'example', metadata: { made: 'by the typed client' } })
console.log(`pinned ${pin.cid} as ${pin.name}`)

// The request is sent when the loop starts, and cancelled if the loop exits early.
for await (const { cid, name } of client.allocations(PinType.data)) console.log(`in the pinset: ${cid} ${name}`)

// A consistent read sees every write that any peer has acknowledged. `onAge` reports how stale the response may be.
await client.allocation(CID, {
  consistent: true,
  onAge: ({ appliedIndex, ageMs }) => console.log(`read at index ${appliedIndex}, ${ageMs} ms old`),
})

await client.unpin(CID)
try {
  await client.unpin(CID)
} catch (err) {
  if (!(err instanceof RestError) || err.code !== 'PIN_NOT_FOUND') throw err
  console.log(`gone: ${err.message} (HTTP status ${err.status})`)
}
