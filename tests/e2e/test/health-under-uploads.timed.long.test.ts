import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText } from '../src/pins.ts'

// This is a timed test, because `health` rightly reports a peer that other tests keep from answering in time.
const RUNS = 15
const UPLOAD_INTERVAL_MS = 200

/** Uploads until the returned function is called, which throws if an upload has failed. */
function uploadSteadily(peers: readonly Peer[], query: string): () => Promise<void> {
  const errors: Promise<unknown>[] = []
  const timer = setInterval(() => {
    const { length } = errors
    const peer = peers[length % peers.length]
    const upload = peer && addText(peer, 'file', `upload ${length} with ${query}`, query)
    errors.push(Promise.resolve(upload).then(() => undefined, String))
  }, UPLOAD_INTERVAL_MS)
  return async () => {
    clearInterval(timer)
    expect((await Promise.all(errors)).filter(Boolean)).toEqual([])
  }
}

describe.each([
  {
    consensus: 'raft',
    uploads: [-1, 2].flatMap((factor) => [false, true].map((local) => ({ factor, local }))),
  },
  { consensus: 'crdt', uploads: [{ factor: 2, local: true }] },
])('with $consensus', ({ consensus, uploads }) => {
  let cluster: TestCluster

  beforeAll(async () => {
    cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, consensus === 'crdt' ? { consensus } : {})
    if (consensus === 'raft') await cluster.startFixed()
    else {
      for (const peer of peers) await peer.writePeerstore(peers)
      for (const peer of peers) peer.start()
      await Promise.all(peers.map((peer) => peer.ready()))
    }
    for (const peer of peers)
      await within(60_000, peers, async () => expect(await peer.ctlOk('health')).toContain('3 peers are online'))
  })
  // The log of a failed test would fail the next ones too.
  afterEach(() => {
    for (const peer of cluster.peers) peer.log = ''
  })
  afterAll(() => cluster?.[Symbol.asyncDispose]())

  it.each(uploads)(`health passes ${RUNS} times beside five uploads a second: %j`, async ({ factor, local }) => {
    const { peers } = cluster
    const stop = uploadSteadily(peers, `&local=${local}&replication-min=${factor}&replication-max=${factor}`)
    const failures: string[] = []
    try {
      for (let run = 0; run < RUNS; run++) {
        const result = await peers[run % peers.length]?.ctl('health')
        if (result?.code !== 0) failures.push(`${result?.code}: ${result?.stdout}${result?.stderr}`)
      }
    } finally {
      await stop()
    }
    expect(failures, `${failures.length} of ${RUNS} runs have failed`).toEqual([])
    for (const peer of peers) expect(peer.log).not.toContain('pins are under-replicated')
  })
})
