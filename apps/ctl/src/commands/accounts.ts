import { usageCsv } from '@cluster/accounts/csv'
import { Args, Flags } from '@cluster/cli'
import { ROUTES } from '@cluster/interface/api'
import { requiredArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { terminalConfirm } from '../confirm.ts'
import { accountDetailsText, accountText, removalText, whoAmIText } from '../format/accounts.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { countOf } from '../format/human.ts'
import { quotaFlags, quotaOf } from '../quota-flags.ts'
import { requireAccounts } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

const { codec } = ROUTES.account.answer
const nameOf = (name: string | undefined): string => requiredArgument(name, 'the name of an account')

abstract class AccountCommand extends BaseCommand {
  static override argsUsage = '<name>'
  static override args = { name: Args.string() }
  static override strict = true
}

export class AccountsCreate extends AccountCommand {
  static override summary = 'Create an account'
  static override description = `
An account sees and changes only its own pins. It gets access through the tokens
of "tokens create". Limits that are not given are unlimited.

The first account ends anonymous access to all APIs of all peers, including the
IPFS proxy. Creating it therefore needs a user from basic_auth_credentials. A
peer that is down or cut off follows when it reconnects.

$ ipfs-cluster-ctl accounts create alice --max-pins 1000 --max-bytes 10GB`
  static override flags = quotaFlags

  async run(): Promise<void> {
    const { args, flags } = await this.parse(AccountsCreate)
    const name = nameOf(args.name)
    const { client, out } = await this.session(flags)
    const { areAccountsEnabled } = await requireAccounts(client.whoAmI())
    out.value(await client.createAccount(name, quotaOf(flags, undefined)), codec, accountText)
    if (!areAccountsEnabled)
      process.stderr.write(
        'This is the first account, so anonymous access has ended on all APIs of all peers, including the IPFS proxy. ' +
          'A peer that is down or cut off follows when it reconnects. ' +
          'Every client now needs a password or a token ("ipfs-cluster-ctl tokens create").\n',
      )
  }
}

export class AccountsLs extends BaseCommand {
  static override summary = 'List the accounts with their usage and quotas'
  static override description = `
With --csv, sizes are in bytes, times are in UTC, and an empty limit means
unlimited. Errors then go to standard error.

$ ipfs-cluster-ctl accounts ls --csv > usage.csv`
  static override strict = true
  static override flags = {
    csv: Flags.boolean({ description: 'Print CSV with a header, for billing or a spreadsheet' }),
  }

  protected override printsValue = false

  async run(): Promise<void> {
    const { flags } = await this.parse(AccountsLs)
    this.printsValue = flags.csv
    const { client, out } = await this.session(flags)
    if (flags.csv && out.isJson)
      throw new ClientError('', '--csv and JSON output cannot be combined. Fix: omit one of them')
    const accounts = await requireAccounts(client.accounts())
    if (flags.csv) return out.raw(usageCsv(accounts))
    for (const account of accounts) await out.item(account, codec, accountText)
  }
}

export class AccountsShow extends AccountCommand {
  static override summary = 'Show an account, by default your own'
  static override description = `
Without a name, this command works with any valid credentials, and also shows
their scopes.

$ ipfs-cluster-ctl accounts show alice
$ IPFS_CLUSTER_TOKEN=ipfsc_... ipfs-cluster-ctl accounts show`
  static override argsUsage = '[name]'

  async run(): Promise<void> {
    const { args, flags } = await this.parse(AccountsShow)
    const { client, out } = await this.session(flags)
    if (args.name !== undefined)
      return out.value(await requireAccounts(client.account(nameOf(args.name))), codec, accountDetailsText)
    out.value(await requireAccounts(client.whoAmI()), ROUTES.whoAmI.answer.codec, (who) => whoAmIText(who, this.now()))
  }
}

export class AccountsUpdate extends AccountCommand {
  static override summary = 'Change the quota of an account'
  static override description = `
Limits that are not given stay as they are.

$ ipfs-cluster-ctl accounts update alice --max-bytes 50GB --max-pins unlimited`
  static override flags = quotaFlags

  async run(): Promise<void> {
    const { args, flags } = await this.parse(AccountsUpdate)
    const name = nameOf(args.name)
    const change = quotaOf(flags, null)
    if (Object.values(change).every((limit) => limit === undefined))
      throw new ClientError('', `need at least one of --${Object.keys(quotaFlags).join(', --')}`)
    const { client, out } = await this.session(flags)
    out.value(await requireAccounts(client.setQuota(name, change)), codec, accountText)
  }
}

export class AccountsSuspend extends AccountCommand {
  static override summary = 'Suspend an account, and keep its pins'
  static override description = `
Until "accounts resume", the account's tokens are refused and its sites are not
served. Administrators can still act in it with --account.

$ ipfs-cluster-ctl accounts suspend alice`

  async run(): Promise<void> {
    const { args, flags } = await this.parse(AccountsSuspend)
    const name = nameOf(args.name)
    const { client, out } = await this.session(flags)
    out.value(await requireAccounts(client.suspendAccount(name)), codec, accountText)
  }
}

export class AccountsResume extends AccountCommand {
  static override summary = 'Resume a suspended account'
  static override description = `
The account's tokens work again, and its sites are served again.

$ ipfs-cluster-ctl accounts resume alice`

  async run(): Promise<void> {
    const { args, flags } = await this.parse(AccountsResume)
    const name = nameOf(args.name)
    const { client, out } = await this.session(flags)
    out.value(await requireAccounts(client.resumeAccount(name)), codec, accountText)
  }
}

export class AccountsRm extends AccountCommand {
  static override summary = 'Remove an account and revoke its tokens'
  static override description = `
An account that has pin requests is removed only with --force. On a terminal,
the command then asks for confirmation. "undo" restores the account and its
requests, but not its tokens.

$ ipfs-cluster-ctl accounts rm --force alice`
  static override flags = {
    force: Flags.boolean({ description: "Also remove the account's pin requests" }),
    yes: Flags.boolean({ char: 'y', description: 'With --force: remove without asking' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(AccountsRm)
    const name = nameOf(args.name)
    const { client, out } = await this.session(flags)
    const confirm = flags.force && !flags.yes ? terminalConfirm() : undefined
    if (confirm !== undefined) {
      const { usage } = await requireAccounts(client.account(name))
      const requests = countOf(usage.queued + usage.pinning + usage.pinned + usage.failed, 'pin request')
      if (!(await confirm(`Remove ${escapeForTerminal(name)} with ${requests}, and revoke its tokens?`)))
        throw new ClientError('', 'cancelled: nothing was changed')
    }
    const removal = await requireAccounts(client.removeAccount(name, { isForced: flags.force }))
    out.value(removal, ROUTES.removeAccount.answer.codec, (shown) => removalText(name, shown))
  }
}
