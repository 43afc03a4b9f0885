import { Args } from '@cluster/cli'
import { ClientError } from '../client-error.ts'
import { CONTEXT_FLAGS, Contexts } from '../contexts.ts'
import { CREDENTIAL_VARIABLES, credentialsOf } from '../credentials.ts'
import { BaseCommand, DEFAULT_HOST, outputOf, withoutCredentials } from './base-command.ts'

abstract class NamedContextCommand extends BaseCommand {
  static override argsUsage = '<name>'
  static override args = { name: Args.string({ required: true }) }
  static override strict = true
}

export class ContextSet extends NamedContextCommand {
  static override summary = 'Create or replace a context'
  static override description = `
A context stores how to reach a cluster: --host and, if they are given,
--basic-auth or --token, --account, --secret, --https, --no-check-certificate
and --force-http. It is saved in a file that only you can read.

$ ipfs-cluster-ctl context set prod --host /dns4/cluster.example/tcp/9094 --https`

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ContextSet)
    if (!this.isGiven('host') || flags.host.trim() === '') throw new ClientError('', 'a context needs --host')
    if (flags.account === '') throw new ClientError('', '--account is empty')
    const given = this.givenCredentials(flags)
    const auth = credentialsOf(given ?? flags)
    const stored = Object.entries({ ...flags, ...given }).filter(([name, value]) => name in CONTEXT_FLAGS && value)
    await new Contexts().set(args.name, Object.fromEntries(stored))
    if (auth !== undefined && given === undefined)
      process.stderr.write(
        `warning: stored ${CREDENTIAL_VARIABLES['token' in auth ? 'token' : 'basic-auth']} in "${args.name}". If it is for another cluster, unset the variable and repeat the command\n`,
      )
  }
}

export class ContextUse extends NamedContextCommand {
  static override summary = 'Select the context for later commands'
  static override description = 'The context "default" selects the local peer.'

  async run(): Promise<void> {
    const { args } = await this.parse(ContextUse)
    await new Contexts().use(args.name)
    for (const variable of ['IPFS_CLUSTER_HOST', 'IPFS_CLUSTER_CONTEXT'])
      if (process.env[variable]) process.stderr.write(`warning: ${variable} is set, and overrides this context\n`)
  }
}

export class ContextRm extends NamedContextCommand {
  static override summary = 'Remove a context'

  async run(): Promise<void> {
    const { args } = await this.parse(ContextRm)
    new Contexts().remove(args.name)
  }
}

export class ContextLs extends BaseCommand {
  static override summary = 'List the contexts, and mark the one in use'
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(ContextLs)
    const out = outputOf(flags.encoding)
    const contexts = new Contexts()
    const selected = this.contextName(flags, contexts)
    for (const name of contexts.names()) {
      const host = withoutCredentials(contexts.get(name).host ?? DEFAULT_HOST)
      const current = name === selected
      if (out.isJson) out.json(JSON.stringify({ name, host, current }))
      else out.line(`${current ? '*' : ' '} ${name} | ${host}`)
    }
  }
}
