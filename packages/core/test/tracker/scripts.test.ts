import { ClusterError, pinOf, STATUS_NAMES } from '@cluster/interface'
import { MemoryState } from '@cluster/pinset/harness'
import { MemoryLedger } from '@cluster/replica'
import type { TestTracker } from '@cluster/replica/harness'
import { cidOf, FakeIpfs, settle, VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { trackerOf } from '../support/tracker.ts'

/**
 * Each line is a step and the expected result. `a pinned` is the status that the tracker reports, and `ipfs: a b` lists
 * the pins in IPFS. `x` is a pin that a user created directly in IPFS.
 */
const SCRIPTS: Readonly<Record<string, string>> = {
  'a pin is added and removed': `
    pin a       -> a pinned, ipfs: a x
    unpin a     -> a unpinned, ipfs: x`,
  "a user's own pin is kept": `
    unpin x     -> x unpinned, ipfs: x`,
  'a pin allocated to other peers': `
    elsewhere a -> a remote, ipfs: x
    pin a       -> a pinned, ipfs: a x
    elsewhere a -> a remote, ipfs: x`,
  'unavailable content that appears later': `
    lose a      ->
    pin a       -> a pinning, ipfs: x
    pin b       -> b pinned, ipfs: b x
    find a      -> a pinned, ipfs: a b x`,
  'a pin that is removed while it waits for content': `
    lose a      ->
    pin a       -> a pinning
    unpin a     -> a unpinned, ipfs: x
    find a      -> a unpinned, ipfs: x`,
  'a failed pin is retried automatically': `
    break a     ->
    pin a       -> a pin_error, ipfs: x
    heal        -> a pin_error
    wait 9      -> a pin_error
    wait 2      -> a pinned, ipfs: a x`,
  'a pin that fails and is recovered': `
    break a     ->
    pin a       -> a pin_error
    heal        ->
    recover a   -> a pinned, ipfs: a x`,
  'an unpin that fails': `
    pin a       -> a pinned
    break a     ->
    unpin a     -> a unpin_error, ipfs: a x
    heal        ->
    recover a   -> a unpinned, ipfs: x`,
  'an IPFS outage and recovery': `
    away        ->
    pin a       -> a pin_error
    pin b       -> b pin_queued
    back        ->
    wait 60     -> a pinned, b pinned, ipfs: a b x`,
  'an IPFS that loses a pin': `
    pin a       -> a pinned
    forget a    -> a unexpectedly_unpinned, ipfs: x
    recover a   -> a pinned, ipfs: a x`,
  'a restart in the middle of everything': `
    pin a       -> a pinned
    lose b      ->
    pin b       -> b pinning
    stop        ->
    find b      ->
    pin c       ->
    unpin a     -> ipfs: a x
    start       -> a unpinned, b pinned, c pinned, ipfs: b c x`,
}

/** A peer and its IPFS node, with an interpreter for the steps of a script. */
class Stage {
  readonly #clock = new VirtualClock()
  readonly #state = new MemoryState()
  readonly #ipfs = new FakeIpfs()
  readonly #ledger = new MemoryLedger()
  #tracker = this.#newTracker()

  constructor() {
    this.#ipfs.pinned.set(cidOf('x'), 3)
    this.#state.onChange((changes) => this.#tracker.apply(changes))
  }

  readonly words: Readonly<Record<string, (name: string) => unknown>> = {
    pin: (name) => this.#state.pin(pinOf(cidOf(name))),
    elsewhere: (name) => this.#state.pin({ ...pinOf(cidOf(name)), allocations: ['other'] }),
    unpin: (name) => this.#state.unpin(cidOf(name)),
    recover: (name) => this.#tracker.recover(cidOf(name)),
    lose: (name) => this.#ipfs.stuck.add(cidOf(name)),
    find: (name) => this.#ipfs.release(cidOf(name)),
    forget: (name) => this.#ipfs.pinned.delete(cidOf(name)),
    break: (name) => {
      const failure = new ClusterError('IPFS_FAILED', { why: 'no' })
      this.#ipfs.failingPins.set(cidOf(name), failure)
      this.#ipfs.failingUnpins.set(cidOf(name), failure)
    },
    heal: () => this.#ipfs.heal(),
    away: () => Object.assign(this.#ipfs, { away: true }),
    back: () => Object.assign(this.#ipfs, { away: false }),
    wait: (seconds) => this.#clock.advance(Number(seconds) * 1_000),
    stop: () => this.#tracker.stop(),
    start: () => {
      this.#tracker = this.#newTracker()
      return this.#tracker.start()
    },
  }

  /** Checks an expectation such as `a pinned` or `ipfs: a b`. */
  async check(expectation: string): Promise<void> {
    const [name = '', ...rest] = expectation.split(' ')
    if (name === 'ipfs:') {
      const held = [...this.#ipfs.pinned.keys()].sort()
      expect(held, expectation).toEqual(rest.map(cidOf).sort())
    } else {
      const { status } = await this.#tracker.status(cidOf(name))
      expect(`${name} ${STATUS_NAMES[status]}`).toBe(expectation)
    }
  }

  #newTracker(): TestTracker {
    return trackerOf({
      state: this.#state,
      ipfs: this.#ipfs,
      ledger: this.#ledger,
      clock: this.#clock,
    })
  }
}

test.each(Object.entries(SCRIPTS))('%s', async (_, script) => {
  const stage = new Stage()
  await stage.words.start?.('')
  for (const line of script.trim().split('\n')) {
    const [step = '', expectations = ''] = line.split('->').map((part) => part.trim())
    const [word = '', name = ''] = step.split(' ')
    const act = stage.words[word]
    if (act === undefined) throw new Error(`no word ${word}`)
    await act(name)
    await settle()
    for (const expectation of expectations.split(', ').filter((one) => one !== '')) await stage.check(expectation)
  }
})
