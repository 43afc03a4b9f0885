/**
 * The dashboard in Chromium. A suite runs on the smallest cluster that can show its topic. Each test creates what it needs,
 * so `-t` can select any of them.
 */

import { describe } from 'vitest'
import { NEEDS_CHROMIUM } from '../src/browser.ts'
import { WITH_USER } from '../src/dashboard-tab.ts'
import { freePorts } from '../src/ports.ts'
import { accountViewSuite } from './dashboard/account-view-suite.ts'
import { accountsSuite } from './dashboard/accounts-suite.ts'
import { bucketsSuite } from './dashboard/buckets-suite.ts'
import { contentSuite } from './dashboard/content-suite.ts'
import { crdtSuite } from './dashboard/crdt-suite.ts'
import { failoverSuite } from './dashboard/failover-suite.ts'
import { largeSuite } from './dashboard/large-suite.ts'
import { loginSuite } from './dashboard/login-suite.ts'
import { namesSuite } from './dashboard/names-suite.ts'
import { outageSuite } from './dashboard/outage-suite.ts'
import { overviewSuite } from './dashboard/overview-suite.ts'
import { peersSuite } from './dashboard/peers-suite.ts'
import { pinsSuite } from './dashboard/pins-suite.ts'
import { remoteSuite } from './dashboard/remote-suite.ts'
import { replicasSuite } from './dashboard/replicas-suite.ts'
import { PATIENT, useBrowser, useCluster } from './dashboard/stage.ts'
import { restoreBeforeEach } from './dashboard/three-peers.ts'
import { toolsSuite } from './dashboard/tools-suite.ts'
import { uploadSuite } from './dashboard/upload-suite.ts'

describe('the dashboard', NEEDS_CHROMIUM, () => {
  useBrowser()

  describe('of one peer', () => {
    let s3Port: number | undefined
    useCluster(
      async (cluster) => {
        const peer = await cluster.addPeer()
        ;[s3Port] = await freePorts(1)
        await peer.configure({
          ...WITH_USER,
          'api.gateway.http_listen_multiaddress': '/ip4/127.0.0.1/tcp/0',
          'api.s3.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${s3Port}`,
        })
        await cluster.startFixed(cluster.peers, PATIENT.timeoutMs)
      },
      { hasLogin: true },
    )

    describe('login', loginSuite)
    // This suite counts all pins, so it comes before the others that add some.
    describe('names', namesSuite)
    describe('uploads', uploadSuite)
    describe('content', contentSuite)
    describe('pins', pinsSuite)
    // This suite starts with a cluster that has never had an account.
    describe('accounts', accountsSuite)
    describe("an account's own view", accountViewSuite)
    describe('buckets', () => bucketsSuite(() => `http://127.0.0.1:${s3Port}`))
  })

  describe('of three peers', () => {
    useCluster(
      async (cluster) => {
        for (const peer of await cluster.addPeers(3))
          await peer.configure({
            ...WITH_USER,
            'api.restapi.show_log': true,
            // By default, every peer holds every pin, and so no pin could move.
            'cluster.replication_factor_min': 1,
            'cluster.replication_factor_max': 2,
          })
        await cluster.startFixed(cluster.peers, PATIENT.timeoutMs)
      },
      { hasLogin: true },
    )
    restoreBeforeEach()

    describe('replicas', replicasSuite)
    describe('peers', peersSuite)
    // By now the peers have recorded the history that the charts need.
    describe('overview', overviewSuite)
    // The corrupt blocks of this suite leave a warning in the overview.
    describe('tools', toolsSuite)
    describe('failover', failoverSuite)
    // This suite ends by removing peers.
    describe('outage', outageSuite)
  })

  describe('in crdt mode', crdtSuite)
  describe('of many peers', largeSuite)
  describe('from elsewhere', remoteSuite)
})
