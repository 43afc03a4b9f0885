import { Args, Flags, narrowStdout } from '@cluster/cli'
import { type AccessToken, millisOf, type NewS3Key, SCOPES, TOKEN_PREFIX } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { choicesArgument, eachArgument, expireArgument, requiredArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { listedTokenText, tokenText } from '../format/accounts.ts'
import { escapeStrings } from '../format/escape.ts'
import { bytesOf } from '../quota-flags.ts'
import { requireAccounts, requireRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

const { codec } = ROUTES.revokeToken.answer
const accountOf = (name: string | undefined): string => requiredArgument(name, 'the name of an account')
const DEFAULT_SCOPES = SCOPES.filter((scope) => scope !== 'admin')

const keyVariables = ({ accessKeyId, secretAccessKey }: NewS3Key): string =>
  `AWS_ACCESS_KEY_ID=${accessKeyId}\nAWS_SECRET_ACCESS_KEY=${secretAccessKey}`

const sizeFlag = Flags.custom<number>({
  parse: async (text) => {
    const bytes = bytesOf(text)
    if (Number.isSafeInteger(bytes) && bytes > 0) return bytes
    throw new Error('expected a size above zero, such as 10MB or 1GiB')
  },
})

export class TokensCreate extends BaseCommand {
  static override summary = 'Create an access token or an S3 key for an account'
  static override description = `
The token is shown once: the cluster stores only its hash. It is the only text
on standard output, so a script can capture it. Errors go to standard error.

A token with the scope "admin" is an administrator of the whole cluster.

With an account's token, you can omit the account. The new token cannot have
more scopes than yours or expire later, and is revoked when yours is.

An upload token allows one "POST /upload" and nothing else, so you can give it
to a web page. A failed upload also uses it up.

An S3 key is printed as two environment variables, and works only with the S3
API. It needs the scope read to list and download, add to upload, and unpin to
overwrite or delete. The peers store its secret, but never show it again.

$ TOKEN=$(ipfs-cluster-ctl tokens create alice --expire-in 90d --label laptop)
$ ipfs-cluster-ctl tokens create website --scopes read,add --label ci
$ export $(ipfs-cluster-ctl tokens create alice --s3)
$ ipfs-cluster-ctl tokens create --upload --max-bytes 10MB --expire-in 5m`
  static override argsUsage = '[account]'
  static override args = { account: Args.string() }
  static override strict = true
  static override flags = {
    scopes: Flags.string({
      helpValue: [...SCOPES],
      description: `Comma-separated list of what the token may do: ${SCOPES.join(', ')}. Default: all of yours except admin`,
    }),
    'expire-in': Flags.string({
      description:
        "Time until the token expires, such as 12h or 90d. Default: never; at most 30d with an account's token, and 15m with --upload",
    }),
    label: Flags.string({ description: 'A note on what the token is for' }),
    s3: Flags.boolean({ description: 'Create a key for the S3 API' }),
    upload: Flags.boolean({ description: 'Create an upload token. Needs --max-bytes' }),
    'max-bytes': sizeFlag({
      helpValue: 'SIZE',
      description: 'With --upload: the maximum total size of the files, such as 10MB',
    }),
    publish: Flags.boolean({ description: 'With --upload: allow the upload to be published on the gateway' }),
  }

  protected override readonly printsValue = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(TokensCreate)
    const { upload = false, 'max-bytes': maxBytes, label } = flags
    if (upload && flags.s3) throw new ClientError('', '--upload and --s3 cannot be combined. Fix: omit one of them')
    if (upload !== (maxBytes !== undefined))
      throw new ClientError('', 'an upload token needs both --upload and --max-bytes')
    if (flags.publish && !upload) throw new ClientError('', '--publish needs --upload')
    if (upload && flags.scopes !== undefined)
      throw new ClientError('', 'an upload token has no scopes. Fix: omit --scopes')
    const scopes = flags.scopes === undefined ? undefined : choicesArgument('scopes', flags.scopes, SCOPES)
    // With an unset shell variable, the token would otherwise never expire.
    if (flags['expire-in'] === '') throw new ClientError('', '--expire-in is empty')
    const expiry = expireArgument(flags['expire-in'] ?? '', this.now())
    const expiresAt = expiry === undefined ? undefined : millisOf(expiry)
    const { client, out, caller } = await this.session({ ...flags, account: undefined })
    const who = await requireAccounts(caller())
    const own = who?.isAdministrator ? undefined : who?.token
    const options = { account: accountOf(args.account ?? flags.account ?? own?.account), expiresAt, label }
    const scoped = { ...options, scopes: scopes ?? own?.scopes ?? DEFAULT_SCOPES }
    const remind = (created: AccessToken, what: string) => {
      if (out.isJson) return
      process.stderr.write(
        `${tokenText(escapeStrings(created), this.now())}\nSave the ${what} now: it cannot be shown again.\n`,
      )
    }
    narrowStdout()
    if (flags.s3) {
      const key = await requireRoute('has no S3 keys', client.createS3Key(scoped))
      out.value(key, ROUTES.createS3Key.answer.codec, keyVariables)
      return remind(key, 'secret')
    }
    const created = await requireAccounts(
      maxBytes === undefined
        ? client.createToken(scoped)
        : client.createUploadToken({ ...options, maxBytes, publish: flags.publish || undefined }),
    )
    out.value(created, ROUTES.createToken.answer.codec, ({ token }) => token)
    remind(created, 'token')
  }
}

export class TokensLs extends BaseCommand {
  static override summary = 'List the tokens of one account or of all'
  static override description = `
Expired and revoked tokens are listed too. The first column is the ID, which is
not secret. A use through another peer can take about a minute to appear.

An account's token lists itself and the tokens that were created with it. If an
administrator issued it with the scopes read, pin, unpin and add, it lists all
tokens of the account, except those with the scope "admin".`
  static override argsUsage = '[account]'
  static override args = { account: Args.string() }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(TokensLs)
    const name = args.account ?? flags.account
    const account = name === undefined ? undefined : accountOf(name)
    const { client, out } = await this.session({ ...flags, account: undefined })
    for (const token of await requireAccounts(client.tokens({ account })))
      await out.item(token, codec, (shown) => listedTokenText(shown, this.now()))
  }
}

export class TokensRevoke extends BaseCommand {
  static override summary = 'Revoke tokens'
  static override description = `
A revocation cannot be undone. The account's pins stay. "tokens ls" lists the
IDs, and "accounts show" with a token prints the ID of that token. An S3 key can
also be named by its access key ID.

An account's token can revoke every token that it lists, including itself.
Revoking it also revokes the tokens that were created with it.`
  static override argsUsage = '<ID>...'

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(TokensRevoke)
    const ids = eachArgument(argv, (id) => requiredArgument(id, 'the ID of a token: "tokens ls" lists them'))
    if (ids.some((id) => id.startsWith(TOKEN_PREFIX)))
      throw new ClientError(
        '',
        'this is a token, not its ID. Fix: run "accounts show" with the token to see the ID. For an S3 key, give its access key ID',
      )
    const { client, out } = await this.session(flags)
    await this.forEach(ids, async (id) =>
      out.value(await requireAccounts(client.revokeToken(id)), codec, (token) => tokenText(token, this.now())),
    )
  }
}
