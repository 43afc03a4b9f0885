/** What the suites share: one browser for the whole test file, and one cluster for each of its groups. */

import type { AddOptions } from '@cluster/interface'
import { createClient, type RestClient } from '@cluster/rest-api/client'
import { eventually } from '@cluster/testkit'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { openBrowser } from '../../src/browser.ts'
import { TestCluster } from '../../src/cluster.ts'
import { AS_USER, DashboardTab, PHONE, USER } from '../../src/dashboard-tab.ts'
import type { Peer } from '../../src/peer.ts'

/** The timeouts of the suites only catch hangs. */
export const PATIENT = { timeoutMs: 90_000, intervalMs: 100 }

export class Stage {
  readonly cluster: TestCluster
  /** The first peer, which serves the dashboard and `api`. */
  readonly peer: Peer
  readonly api: RestClient
  readonly authorization: string | undefined

  constructor(cluster: TestCluster, hasLogin: boolean) {
    this.cluster = cluster
    this.peer = cluster.peers[0] as Peer
    this.api = createClient({ host: this.peer.restUrl, auth: hasLogin ? USER : undefined })
    this.authorization = hasLogin ? AS_USER : undefined
  }

  /** Uploads a file, or a directory of files by their paths, and returns its CID. */
  readonly add = async (content: string | Record<string, string | Buffer>, options: Partial<AddOptions> = {}) => {
    const files = Object.entries(typeof content === 'string' ? { 'a.txt': content } : content)
    const entries = files.map(([path, bytes]) => ({ path, content: bytes }))
    return String((await this.api.add(entries, { cidVersion: 1, rawLeaves: true, ...options })).at(-1)?.cid)
  }

  /** Like `add`, with one replica on each of these peers. It waits until they have confirmed them. */
  readonly addOn = async (holders: readonly Peer[], name: string, options: Partial<AddOptions> = {}) => {
    const factors = { replicationFactorMin: holders.length, replicationFactorMax: holders.length }
    const cid = await this.add(name, { name, userAllocations: holders.map(({ id }) => id), ...factors, ...options })
    await this.confirmed(cid, holders.length)
    return cid
  }

  readonly confirmed = (cid: string, replicas: number) =>
    eventually(async () => expect((await this.api.status(cid)).replicas?.confirmed).toBe(replicas), PATIENT)

  /** The CIDs of a name's versions, newest first. */
  readonly versionsOf = async (name: string) => (await this.api.requests({ name })).requests.map(({ cid }) => cid)

  readonly ctl = (...args: readonly string[]) =>
    this.peer.ctlOk('--force-http', '--basic-auth', `${USER.user}:${USER.password}`, ...args)
}

let browser: Browser
let desktop: DashboardTab
let phone: DashboardTab | undefined
let stage: Stage

/** For hooks, which get no fixtures. */
export const currentStage = (): Stage => stage

export function useBrowser(): void {
  beforeAll(async () => {
    browser = await openBrowser()
    desktop = await DashboardTab.create(browser, { permissions: ['clipboard-read', 'clipboard-write'] })
  })
  afterAll(() => browser?.close())
}

/** Gives the tests of this `describe` a cluster. `start` adds its peers, and resolves when they are ready. */
export function useCluster(
  start: (cluster: TestCluster) => Promise<void>,
  { hasLogin, timeoutMs }: { hasLogin: boolean; timeoutMs?: number },
): void {
  let cluster: TestCluster | undefined
  beforeAll(async () => {
    cluster = await TestCluster.create()
    await start(cluster)
    stage = new Stage(cluster, hasLogin)
  }, timeoutMs)
  afterAll(async () => {
    await Promise.all([desktop?.unload(), phone?.unload()])
    await cluster?.[Symbol.asyncDispose]()
  })
}

interface Fixtures {
  browser: Browser
  stage: Stage
  api: RestClient
  peer: Peer
  /** The administrator's tab. */
  ui: DashboardTab
  /** A second tab with its own session: a phone with a touch screen, in dark mode. */
  phone: DashboardTab
}

export const it = test.extend<Fixtures>({
  // Vitest finds the dependencies of a fixture in the destructuring pattern of its first parameter.
  browser: ({ task: _ }, use) => use(browser),
  stage: ({ task: _ }, use) => use(stage),
  api: ({ stage }, use) => use(stage.api),
  peer: ({ stage }, use) => use(stage.peer),
  ui: async ({ stage, task }, use) => {
    await use(desktop.connect(stage.peer.restUrl, stage.authorization))
    if (task.result?.state === 'fail') desktop.discardAfterTest()
    await desktop.reset()
  },
  phone: async ({ task }, use) => {
    phone ??= await DashboardTab.create(browser, { viewport: PHONE, colorScheme: 'dark', hasTouch: true })
    await use(phone)
    if (task.result?.state === 'fail') phone.discardAfterTest()
    await phone.reset()
  },
})
