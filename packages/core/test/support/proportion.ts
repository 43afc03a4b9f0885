import { expect } from 'vitest'
import { measureTraffic } from './traffic.ts'

const FEW = 10

/** Compares a cluster of ten with one of `peers`. Traffic may grow up to 1.5 times as much as the cluster. */
export async function expectProportionalTraffic(peers: number): Promise<void> {
  const factor = (1.5 * peers) / FEW
  const [few, many] = [await measureTraffic(FEW), await measureTraffic(peers)]
  expect(many['idle for 15 s'].calls).toBe(0)
  expect([few.status.calls, many.status.calls]).toEqual([2, 2])
  for (const [name, { calls, bytes }] of Object.entries(few)) {
    const [, large] = Object.entries(many).find(([other]) => other === name) ?? []
    expect(large?.calls, name).toBeLessThanOrEqual(factor * calls)
    // The output of these two lists all members for each member.
    if (name !== 'peers ls' && name !== 'health graph') expect(large?.bytes, name).toBeLessThanOrEqual(factor * bytes)
  }
}
