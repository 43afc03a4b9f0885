import {BaseCommand, PinType} from '@cluster/ctl/plugin'
import {Flags} from '@oclif/core'

export default class PinCount extends BaseCommand {
  static override flags = {name: Flags.string({description: 'Name of the pins to count', required: true})}
  static override summary = 'Count the pins that have a name'

  async run(): Promise<void> {
    const {flags} = await this.parse(PinCount)
    const {client} = await this.session(flags)
    let count = 0
    for await (const pin of client.allocations(PinType.all)) if (pin.name === flags.name) count++
    this.log(`pins: ${count}`)
  }
}
