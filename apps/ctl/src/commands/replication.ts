import { Args, Flags } from '@cluster/cli'
import { FACTORS_SYNTAX, type Factors, parseFactors } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { ClientError } from '../client-error.ts'
import { terminalConfirm } from '../confirm.ts'
import { countOf } from '../format/human.ts'
import { planText, replicationText } from '../format/replication.ts'
import { printSteps } from '../steps.ts'
import { requireRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

const required = <T>(call: Promise<T>): Promise<T> => requireRoute('has only the replication of its service.json', call)

export class Replication extends BaseCommand {
  static override summary = 'show or set the default replication of the cluster'
  static override description = `
This command prints the replication factors that each peer gives to a pin that asks for
none, and where they come from.`
  static override strict = true

  async run(): Promise<void> {
    const { client, out } = await this.session((await this.parse(Replication)).flags)
    out.value(await required(client.replication()), ROUTES.replication.answer.codec, replicationText)
  }
}

function factorsOf(text: string | undefined): Factors {
  if (text === undefined) throw new ClientError('', `give ${FACTORS_SYNTAX}`)
  const factors = parseFactors(text)
  if (factors === undefined) throw new ClientError('', `expected ${FACTORS_SYNTAX}, but got ${JSON.stringify(text)}`)
  return factors
}

export class ReplicationSet extends BaseCommand {
  static override summary = 'set the default replication of all peers'
  static override description = `
The setting overrides the factors in service.json, also on peers that are off or join
later. Peers that cannot follow it, such as Go peers, keep their own and are named.

  replication set 2 --existing
  replication set 2-3
  replication set all

With --existing, the pins of all accounts that have the former default get the new one,
and "undo" reverts that. A replica is dropped only after the remaining ones were read.
"moves --watch" follows the copies and the drops.

The command prints the plan first, and on a terminal asks before it changes existing pins.
It refuses if there are too few peers, or if the existing pins would not fit.`
  static override argsUsage = '<N> | <MIN-MAX> | all'
  static override args = { factors: Args.string() }
  static override flags = {
    existing: Flags.boolean({ description: 'also change the pins that have the former default' }),
    raise: Flags.boolean({ description: 'like --existing, and also raise all pins that have a lower minimum' }),
    'dry-run': Flags.boolean({ description: 'print the plan and the pins that would change, and change nothing' }),
    yes: Flags.boolean({ char: 'y', description: 'do not ask for confirmation' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ReplicationSet)
    const factors = factorsOf(args.factors)
    const { raise: raises, 'dry-run': isDryRun } = flags
    const includesExisting = flags.existing || raises
    const { client, out } = await this.session(flags)
    const plan = await required(client.replicationPlan(factors, { includesExisting, raises }))
    out.value(plan, ROUTES.replicationPlan.answer.codec, (shown) => planText(shown, { includesExisting, raises }))
    if (plan.refusal !== undefined) throw new ClientError('setting the replication', plan.refusal)
    const pins = includesExisting ? plan.existing.pins : 0
    const confirm = isDryRun || flags.yes || pins === 0 ? undefined : terminalConfirm()
    if (confirm !== undefined && !(await confirm(`Change the default and ${countOf(pins, 'pin')}?`)))
      throw new ClientError('', 'cancelled: nothing was changed')
    const steps = client.replicationSet(factors, { includesExisting, raises, isDryRun })
    if (!includesExisting) return void (await Array.fromAsync(steps))
    await printSteps(steps, out, {
      isDryRun,
      summary: ({ change, failed }) => `${change} ${isDryRun ? 'to be ' : ''}changed, ${failed} failed`,
    })
    if (pins > 0 && !isDryRun && !out.isJson) out.line('To follow the replicas: ipfs-cluster-ctl moves --watch')
  }
}

export class ReplicationUnset extends BaseCommand {
  static override summary = 'make each peer use the replication of its service.json again'
  static override description = `
Existing pins keep their factors.`
  static override strict = true

  async run(): Promise<void> {
    const { client } = await this.session((await this.parse(ReplicationUnset)).flags)
    await required(client.replicationUnset())
  }
}
