import { BaseCommand, ClientError, Flags, PinType, parseGoDuration, ROUTES } from '@cluster/ctl/plugin'

const MS = 1_000_000n

/** `ipfs-cluster-ctl pin expiring`: lists the pins that are about to expire, soonest first. */
export class PinExpiring extends BaseCommand {
  static summary = 'List pins that expire soon'
  static description = `
This command lists the pins that expire within the given time, soonest first,
so that they can be renewed before they are unpinned.`
  static flags = { within: Flags.string({ default: '24h', description: 'Time window, such as 30m or 24h' }) }

  async run() {
    const { flags } = await this.parse(PinExpiring)
    const within = parseGoDuration(flags.within)
    if (within === undefined) throw new ClientError('parsing within', `${flags.within} is not a valid duration`)
    // `session` returns a REST client and an output writer, configured by the global flags: --host, --basic-auth,
    // --timeout and --enc.
    const { client, out } = await this.session(flags)
    const end = BigInt(Math.trunc(this.now() + within)) * MS
    const pins = []
    for await (const pin of client.allocations(PinType.all)) {
      if (pin.expireAt !== undefined && pin.expireAt <= end) pins.push(pin)
    }
    pins.sort((a, b) => (a.expireAt < b.expireAt ? -1 : 1))
    for (const pin of pins) await out.item(pin, ROUTES.allocation.answer.codec, lineOf)
  }
}

const lineOf = ({ cid, name, expireAt }) => `${cid} | ${name} | ${new Date(Number(expireAt / MS)).toISOString()}`
