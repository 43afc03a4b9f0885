import { Args, Flags } from '@cluster/cli'
import { millisOf, SCOPES, TOKEN_PREFIX } from '@cluster/interface'
import { ROUTES } from '@cluster/rest-api/contract'
import { choicesArgument, eachArgument, expireArgument, requiredArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { tokenText } from '../format/accounts.ts'
import { escapeStrings } from '../format/escape.ts'
import { requireAccounts } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

const { codec } = ROUTES.revokeToken.answer
const accountOf = (name: string | undefined): string => requiredArgument(name, 'the name of an account')

export class TokensCreate extends BaseCommand {
  static override summary = 'Create an access token for an account'
  static override description = `
The token is shown once: the cluster stores only its hash. It is the only text
on standard output, so a script can capture it. Errors go to standard error.

A token with the scope "admin" is an administrator of the whole cluster.

$ TOKEN=$(ipfs-cluster-ctl tokens create alice --expire-in 90d --label laptop)
$ ipfs-cluster-ctl tokens create website --scopes read,add --label ci`
  static override argsUsage = '<account>'
  static override args = { account: Args.string() }
  static override strict = true
  static override flags = {
    scopes: Flags.string({
      default: SCOPES.filter((scope) => scope !== 'admin').join(),
      helpValue: [...SCOPES],
      description: `Comma-separated list of what the token may do: ${SCOPES.join(', ')}`,
    }),
    'expire-in': Flags.string({ description: 'Time until the token expires, such as 12h or 90d. Default: never' }),
    label: Flags.string({ description: 'A note on what the token is for' }),
  }

  protected override readonly printsValue = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(TokensCreate)
    const account = accountOf(args.account ?? flags.account)
    const scopes = choicesArgument('scopes', flags.scopes, SCOPES)
    // With an unset shell variable, the token would otherwise never expire.
    if (flags['expire-in'] === '') throw new ClientError('', '--expire-in is empty')
    const expiry = expireArgument(flags['expire-in'] ?? '', this.now())
    const expiresAt = expiry === undefined ? undefined : millisOf(expiry)
    const { client, out } = await this.session({ ...flags, account: undefined })
    const created = await requireAccounts(client.createToken({ account, scopes, expiresAt, label: flags.label }))
    out.value(created, ROUTES.createToken.answer.codec, ({ token }) => token)
    if (!out.isJson)
      process.stderr.write(
        `${tokenText(escapeStrings(created), this.now())}\nSave the token now: it cannot be shown again.\n`,
      )
  }
}

export class TokensLs extends BaseCommand {
  static override summary = 'List the tokens of one account or of all'
  static override description = `
Expired and revoked tokens are listed too. The first column is the ID, which is
not secret.`
  static override argsUsage = '[account]'
  static override args = { account: Args.string() }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(TokensLs)
    const name = args.account ?? flags.account
    const account = name === undefined ? undefined : accountOf(name)
    const { client, out } = await this.session({ ...flags, account: undefined })
    for (const token of await requireAccounts(client.tokens({ account })))
      await out.item(token, codec, (shown) => tokenText(shown, this.now()))
  }
}

export class TokensRevoke extends BaseCommand {
  static override summary = 'Revoke tokens'
  static override description = `
A revocation cannot be undone. The account's pins stay. "tokens ls" lists the
IDs, and "accounts show" with a token prints the ID of that token.`
  static override argsUsage = '<ID>...'

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(TokensRevoke)
    const ids = eachArgument(argv, (id) => requiredArgument(id, 'the ID of a token: "tokens ls" lists them'))
    if (ids.some((id) => id.startsWith(TOKEN_PREFIX)))
      throw new ClientError('', 'this is a token, not its ID. Fix: run "accounts show" with the token to see the ID')
    const { client, out } = await this.session(flags)
    await this.forEach(ids, async (id) =>
      out.value(await requireAccounts(client.revokeToken(id)), codec, (token) => tokenText(token, this.now())),
    )
  }
}
