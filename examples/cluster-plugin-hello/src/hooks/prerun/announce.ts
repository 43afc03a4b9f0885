import {Hook} from '@oclif/core'

const hook: Hook<'prerun'> = async function (opts) {
  process.stdout.write(`example hook running ${opts.Command.id}\n`)
}

export default hook
