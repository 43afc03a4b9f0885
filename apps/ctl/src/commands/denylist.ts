import { Args, Flags } from '@cluster/cli'
import type { Takedown } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { eachArgument, requiredArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { takedownText } from '../format/sites.ts'
import { quoted } from '../pin-names.ts'
import { note } from '../publish/sites.ts'
import { denylistText, takedownPath } from '../takedowns.ts'
import { requireGateway } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

const { codec } = ROUTES.blockPath.answer

export class DenylistLs extends BaseCommand {
  static override summary = 'List the blocked paths and the imported lists'
  static override description = 'To see the rules of a list, pass its CID to "cat".'
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(DenylistLs)
    const { client, out } = await this.session(flags)
    for (const takedown of await requireGateway(client.takedowns())) await out.item(takedown, codec, takedownText)
  }
}

export class DenylistAdd extends BaseCommand {
  static override summary = 'Block CIDs or paths on the gateways of all peers'
  static override description = `
The gateways answer 410 for the path and for everything below it. A path is a
CID, /ipfs/CID/PATH, /ipns/HOST/PATH for a site, or a URL of the gateway or of a
site. A path of a site is blocked under all of its addresses and versions, also
later ones, and its file wherever that CID appears. The content stays pinned,
and the IPFS nodes still provide it.

$ ipfs-cluster-ctl denylist add https://blog.example.net/leak.pdf --reason "ticket 4711"`
  static override argsUsage = '<CID|Path|URL>...'
  static override flags = { reason: Flags.string({ description: 'A note that only administrators see' }) }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(DenylistAdd)
    const paths = eachArgument(argv, takedownPath)
    const { client, out } = await this.session(flags)
    await this.forEach(paths, async (path) => {
      const takedown = await requireGateway(client.blockPath(path, { reason: flags.reason }))
      for (const warning of path.startsWith('/ipns/') ? shortfallsOf(takedown) : [])
        note(`warning: ${quoted(path)}: ${warning}`)
      out.value(takedown, codec, takedownText)
    })
  }
}

export class DenylistImport extends BaseCommand {
  static override summary = "Import a list in IPFS's compact denylist format"
  static override description = `
The list is read from a file, a URL or the standard input ("-"), and may be
compressed with gzip. It replaces any list with the same --name.

$ ipfs-cluster-ctl denylist import badbits.deny --name badbits`
  static override argsUsage = '<file|->'
  static override args = { file: Args.string() }
  static override strict = true
  static override flags = { name: Flags.string({ char: 'n', description: 'The name of the list. Required' }) }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DenylistImport)
    const name = requiredArgument(flags.name, 'a --name for the list')
    const text = await denylistText(requiredArgument(args.file, 'a file, or - for the standard input'))
    const { client, out } = await this.session(flags)
    out.value(await requireGateway(client.importDenylist(name, text)), codec, takedownText)
  }
}

export class DenylistRm extends BaseCommand {
  static override summary = 'Unblock paths, or remove an imported list'
  static override description = `
A path that an imported list blocks stays blocked until that list is replaced or
removed.

$ ipfs-cluster-ctl denylist rm /ipns/blog.example.net/leak.pdf
$ ipfs-cluster-ctl denylist rm --list badbits`
  static override argsUsage = '[CID|Path|URL]...'
  static override flags = { list: Flags.string({ helpValue: 'NAME', description: 'Remove this imported list' }) }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(DenylistRm)
    const list = flags.list === undefined ? undefined : requiredArgument(flags.list, 'the name of a list')
    if (list !== undefined && argv.length > 0) throw new ClientError('', '--list cannot be combined with paths')
    const paths = list === undefined ? eachArgument(argv, takedownPath) : []
    const { client, out } = await this.session(flags)
    if (list !== undefined) out.value(await requireGateway(client.removeDenylist(list)), codec, takedownText)
    await this.forEach(paths, async (path) => {
      const takedown = await requireGateway(client.unblockPath(path))
      out.value(takedown, codec, takedownText)
      if (takedown.stillBlocked !== undefined)
        note(
          `warning: another takedown or an imported list still blocks ${quoted(takedown.stillBlocked)}. Fix: find it with "denylist ls", and remove it too`,
        )
    })
  }
}

function* shortfallsOf({ site, files = [] }: Takedown): Iterable<string> {
  if (site === undefined)
    yield "the peer found no site at this host, so no other host and no CID is blocked. Fix: check the host, and use a peer that runs the site's gateway"
  else if (files.length === 0) yield 'the site has no content at this path, so only the path is blocked'
}
