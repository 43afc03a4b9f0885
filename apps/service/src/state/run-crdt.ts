import { UsageError } from '@cluster/cli'
import type { CrdtState } from '@cluster/consensus-crdt'
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import { during } from '../failure.ts'
import { openCrdtState } from './crdt.ts'
import { withStoredPinset } from './with-peer.ts'

export type CrdtStore = Pick<CrdtState, 'info' | 'dot' | 'markDirty' | 'markClean'>

const NO_DATA: CrdtStore = {
  info: () => ({ heads: [], height: 0, isDirty: false, missingNodes: 0 }),
  async *dot() {
    yield 'digraph CRDTDAG {\n}\n'
  },
  markDirty: async () => undefined,
  markClean: async () => undefined,
}

/** Runs a `state crdt` command on the data of a stopped peer. */
export const withCrdtStore = (
  session: Session,
  say: (text: string) => void,
  run: (store: CrdtStore) => Promise<void>,
): Promise<void> =>
  withStoredPinset(session, say, async ({ config }) => {
    const mode = modeOf(config)
    if (mode.name !== 'crdt')
      throw new UsageError('error: crdt subcommands can only be run on peers initialized with crdt consensus')
    const state = await during('loading state', () => openCrdtState(mode.folder, session.logger))
    try {
      await run(state ?? NO_DATA)
    } finally {
      await state?.close()
    }
  })
