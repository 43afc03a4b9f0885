import { Args } from '@cluster/cli'
import { ROUTES } from '@cluster/interface/api'
import { cidArgument, expireArgument } from '../../arguments.ts'
import { pinOptionFlags, statusFlags } from '../../flags.ts'
import { currentPin, isVersion, pathToPin, resolveName, useSet } from '../../pin-names.ts'
import { BaseCommand } from '../base-command.ts'
import { printAfter, requireReadScope } from './status-after.ts'

export class PinUpdate extends BaseCommand {
  static override summary = 'Pin a new item based on an existing one'
  static override description = `
This command will add a new pin to the cluster taking all the options from an
existing one, including name. This means that the new pin will bypass the
allocation process and will be allocated to the same peers as the existing one.
The existing pin is kept. If the new item is already pinned, it keeps the greater
depth, the later expiry and the higher replication factors of the two pins.

--name and --expire-in override the options of the existing pin.

To rename or change a pin, use "pin edit". With the same CID twice, this command
acts like "pin add": it resets all options that are not given.`
  static override argsUsage = '<existing-CID> <new-CID|Path>'
  static override args = { from: Args.string(), to: Args.string() }
  static override flags = {
    name: pinOptionFlags.name,
    'expire-in': pinOptionFlags['expire-in'],
    ...statusFlags,
  }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(PinUpdate)
    const expireAt = expireArgument(flags['expire-in'], this.now())
    const session = await this.session(flags)
    const parse = (text: string) => cidArgument(text, 'parsing from Cid')
    const { path: cid, named } = await resolveName(session, args.from ?? '', parse, { isWhole: true })
    if (named?.pins.some(isVersion)) throw useSet(named)
    const pinUpdate = named === undefined ? cid : currentPin(named).cid
    const path = await pathToPin(session, args.to ?? '')
    if (flags.wait) await requireReadScope(session, '--wait')
    const pin = await session.client.pinPath(path, { pinUpdate, name: flags.name, expireAt })
    await printAfter(session, pin, {
      codec: ROUTES.pinPath.answer.codec,
      target: 'pinned',
      flags,
    })
  }
}
