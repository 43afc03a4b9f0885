import { Flags } from '@cluster/cli'
import type { CrdtStore } from '../../state/run-crdt.ts'
import { BaseCommand, type Session } from '../base-command.ts'

abstract class CrdtCommand extends BaseCommand {
  static override strict = true

  protected async withStore(session: Session, run: (store: CrdtStore) => Promise<void>): Promise<void> {
    const { withCrdtStore } = await import('../../state/run-crdt.ts')
    await withCrdtStore(session, this.say, run)
  }
}

export class StateCrdtInfo extends CrdtCommand {
  static override summary = 'Print information about the CRDT store'
  static override description = `
Prints the heads and the height of this stopped peer's DAG, and whether the
store is dirty.`

  async run(): Promise<void> {
    const { flags } = await this.parse(StateCrdtInfo)
    await this.withStore(this.session(flags), async (store) => {
      const { heads, height, isDirty, missingNodes } = store.info()
      process.stdout.write(
        `Number of heads: ${heads.length}. Current max-height: ${height}. Dirty: ${isDirty}\nHeads: [${heads.join(' ')}]\n`,
      )
      if (missingNodes > 0) this.say(`this peer is not synced: ${missingNodes} or more nodes are missing`)
    })
  }
}

export class StateCrdtDot extends CrdtCommand {
  static override summary = 'Write the CRDT-DAG as DOT file'
  static override description = `
Writes the DAG of this stopped peer in the format of Graphviz. A long history
gives a large file.`

  static override flags = {
    file: Flags.string({ char: 'f', default: '', description: 'writes to file instead of stdout' }),
  }

  /** In this command, `-f` is short for `--file`, so redefine `--force` without a short name. */
  static override baseFlags = {
    ...BaseCommand.baseFlags,
    force: Flags.boolean({ hidden: true, description: 'no effect; accepted for compatibility' }),
  }

  async run(): Promise<void> {
    const { flags } = await this.parse(StateCrdtDot)
    const { during } = await import('../../failure.ts')
    const { writeOutput } = await import('../../state/output.ts')
    await this.withStore(this.session(flags), (store) =>
      during('generating graph', () => writeOutput(store.dot(), flags.file)),
    )
  }
}

export class StateCrdtMarkDirty extends CrdtCommand {
  static override summary = 'Marks the CRDT-store as dirty'
  static override description = `
The next start repairs a dirty store: it walks the whole DAG, and fetches what is
missing from other peers.`

  async run(): Promise<void> {
    const { flags } = await this.parse(StateCrdtMarkDirty)
    await this.withStore(this.session(flags), async (store) => store.markDirty())
    process.stdout.write("Datastore marked 'dirty'\n")
  }
}

export class StateCrdtMarkClean extends CrdtCommand {
  static override summary = 'Marks the CRDT-store as clean'
  static override description = `
Removes the dirty mark, and gives up on the nodes that are still missing. Use it
if no peer has those nodes any more. The pins and unpins in them are lost.`

  async run(): Promise<void> {
    const { flags } = await this.parse(StateCrdtMarkClean)
    await this.withStore(this.session(flags), async (store) => store.markClean())
    process.stdout.write("Datastore marked 'clean'\n")
  }
}
