import { Flags } from '@cluster/cli'
import { millisOf, NAME_MATCHES, REQUEST_STATUSES, type RequestQuery } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import {
  choicesArgument,
  eachArgument,
  listArgument,
  metadataArgument,
  requiredArgument,
  timeArgument,
} from '../arguments.ts'
import { filterFlag, TIME_HELP } from '../flags.ts'
import { requestText } from '../format/accounts.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { resolveCids } from '../pin-names.ts'
import { hintAtSearch } from '../pin-search.ts'
import { allRequests } from '../request-pages.ts'
import { requireAccounts } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

const { codec } = ROUTES.request.answer

function millisArgument(flag: string, text = ''): number | undefined {
  const time = timeArgument(flag, text)
  return time === undefined ? undefined : millisOf(time)
}

export class RequestsLs extends BaseCommand {
  static override summary = 'List pin requests'
  static override description = `
This command lists your account's requests, newest first. An administrator gets
those of all accounts, or of one with --account. A request must match all filters.

The cluster keeps retrying a failed request, unless it is marked "Final: yes".

$ ipfs-cluster-ctl requests ls --status queued,failed
$ ipfs-cluster-ctl --account alice requests ls --search photo`
  static override strict = true
  static override flags = {
    cid: Flags.string({ multiple: true, description: 'Only requests for these comma-separated CIDs' }),
    name: filterFlag({ char: 'n', description: 'Only requests with this name' }),
    match: Flags.option({ options: NAME_MATCHES })({
      dependsOn: ['name'],
      description: 'How to match --name: exact (the default) or partial; iexact and ipartial ignore case',
    }),
    search: filterFlag({
      helpValue: 'TEXT',
      exclusive: ['name', 'match'],
      description: 'Only requests with this text in their name, in any case',
    }),
    status: Flags.string({
      helpValue: [...REQUEST_STATUSES],
      description: `Comma-separated list of statuses: ${REQUEST_STATUSES.join(', ')}`,
    }),
    metadata: Flags.string({ multiple: true, description: 'Only requests with this key=value. Can be repeated' }),
    after: filterFlag({
      helpValue: 'TIME',
      description: `Only requests created after this time. ${TIME_HELP.after}`,
    }),
    before: filterFlag({
      helpValue: 'TIME',
      description: `Only requests created before this time. ${TIME_HELP.before}`,
    }),
    limit: Flags.integer({ min: 1, description: 'Maximum number of requests to show. Default: all' }),
    cursor: Flags.string({ description: 'Continue a listing that --limit has ended, at the cursor that it printed' }),
    count: Flags.boolean({ description: 'Print only the number of matching requests' }),
  }

  async run(): Promise<void> {
    const { flags } = await this.parse(RequestsLs)
    const { cid = [], name, match, search, status, cursor, limit } = flags
    const session = await this.session(flags)
    const { client, out } = session
    const query: RequestQuery = {
      ...(search === undefined ? { name, match } : { name: search, match: 'ipartial' }),
      cursor,
      limit,
      cids: cid.length === 0 ? undefined : await resolveCids(session, listArgument(cid.join())),
      statuses: status === undefined ? undefined : choicesArgument('status', status, REQUEST_STATUSES),
      metadata: metadataArgument(flags.metadata ?? []),
      after: millisArgument('after', flags.after),
      before: millisArgument('before', flags.before),
    }
    if (flags.count) {
      const { count = 0 } = await requireAccounts(client.requests({ ...query, limit: 0, withCount: true }))
      return out.isJson ? out.json(JSON.stringify({ count })) : out.line(String(count))
    }
    const onMore = (next: string) =>
      process.stderr.write(`There are more requests: continue with --cursor ${escapeForTerminal(next)}\n`)
    const requests = allRequests(client, query, onMore)
    await out.stream(match === undefined ? hintAtSearch(requests, flags) : requests, codec, requestText)
  }
}

export class RequestsRm extends BaseCommand {
  static override summary = 'Remove pin requests'
  static override description = `
A CID is unpinned once no request and no administrator's pin needs it. "history"
lists the removal, and "undo" reverts it.`
  static override argsUsage = '<ID>...'

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(RequestsRm)
    const ids = eachArgument(argv, (id) => requiredArgument(id, 'the ID of a request: "requests ls" lists them'))
    const { client, out } = await this.session(flags)
    const group = crypto.randomUUID()
    await this.forEach(ids, async (id) =>
      out.value(await requireAccounts(client.removeRequest(id, { group })), codec, ({ cid, name }) =>
        `removed ${id} ${cid} ${name}`.trimEnd(),
      ),
    )
  }
}
