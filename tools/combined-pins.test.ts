import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const ROOT = join(import.meta.dirname, '..')
const FORMAT = /\b(ownPinOf|requestersOf|withRequesters|withoutRequesters|REQUESTED_BY|PinKey\.requestedBy)\b/

/** The source files that may know how a pin combines requests with the administrator's own pin. */
const ALLOWED = [
  // The format, and the views for clients.
  /^packages\/interface\/src\/(requested-pin|adopted-pin|pin-kinds|deprecated|index)\.ts$/,
  // The state machine, which combines them.
  /^packages\/accounts\/src\/(combine|versions)\.ts$/,
  // The views for a peer's services, and for its tracker.
  /^packages\/core\/src\/(common\/own-pins|services\/accounts\/pin-needs)\.ts$/,
  // Recognizes the effect of an unpin in the pin store.
  /^packages\/consensus-raft\/src\/session\/read-your-writes\.ts$/,
  // A connector gets the combined pin, and trusts only the origins of the administrator.
  /^packages\/ipfs-connector\/src\/embedded\/origins\.ts$/,
  // Leaves the keys out of the index.
  /^packages\/pinset\/src\/index-keys\.ts$/,
  // Readers of exports, backups and printed pins.
  /^packages\/(pinset\/src\/pin-text|consensus-raft\/src\/log\/import-records)\.ts$/,
  /^apps\/(service\/src\/state\/run-restore|ctl\/src\/import\/line-pins)\.ts$/,
]

it('other code reads a pin through core/src/common/own-pins.ts, or in a client through `pinViews`', () => {
  const sources = globSync('{packages,apps}/*/src/**/*.{ts,tsx}', { cwd: ROOT })
  const users = sources.filter((file) => FORMAT.test(readFileSync(join(ROOT, file), 'utf8')))
  expect(users).toContain('packages/interface/src/requested-pin.ts')
  expect(users.filter((file) => !ALLOWED.some((allowed) => allowed.test(file)))).toEqual([])
})

it('only the package interface decodes reserved metadata keys', () => {
  const read = /\w\[PinKey\.\w+\](?! = )|PinKey\.\w+ in /
  const sources = globSync('{packages,apps}/*/src/**/*.{ts,tsx}', { cwd: ROOT })
  const readers = sources.filter((file) => read.test(readFileSync(join(ROOT, file), 'utf8')))
  expect(readers).toContain('packages/interface/src/pin-kinds.ts')
  expect(readers.filter((file) => !file.startsWith('packages/interface/'))).toEqual([])
})
