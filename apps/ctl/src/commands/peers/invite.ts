import { Flags, narrowStdout } from '@cluster/cli'
import { type Invitation, type InviteOptions, isInvitationId, isLoopback, type NewInvitation } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { ClientError } from '../../client-error.ts'
import { durationArgument } from '../../duration.ts'
import { escapeStrings } from '../../format/escape.ts'
import { countOf } from '../../format/human.ts'
import { requireRoute } from '../../unknown-route.ts'
import { BaseCommand, type Session } from '../base-command.ts'

export class PeersInvite extends BaseCommand {
  static override summary = 'print a command with which a new peer joins the Cluster'
  static override description = `
Run the printed command on the new machine, and then "ipfs-cluster-service daemon".
"ipfs-cluster-service daemon --join TOKEN" does both.
The new peer exchanges the token in the command for the cluster secret, so the contacted
peer must be up at that time. Until it is used, treat the token like the secret.

An API without users creates tokens only for the peer's own user and root.
--list and --revoke work through any peer.`
  static override flags = {
    ttl: Flags.string({ description: 'time until the token expires, such as 2h (default: 15m, maximum: 168h)' }),
    uses: Flags.integer({ description: 'number of peers that can join with the token (default: 1)' }),
    address: Flags.string({
      description:
        'comma-separated multiaddresses at which the new peer reaches the contacted one (default: those that it announces)',
    }),
    list: Flags.boolean({ description: 'list the invitations of all peers' }),
    revoke: Flags.string({ helpValue: 'ID', description: 'revoke the invitation with this ID' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(PeersInvite)
    const { ttl, uses, address, list, revoke } = flags
    if ([list, revoke !== undefined, (ttl ?? uses ?? address) !== undefined].filter(Boolean).length > 1)
      throw new ClientError(
        '',
        '--list and --revoke cannot be combined with each other, or with --ttl, --uses or --address',
      )
    if (revoke !== undefined && !isInvitationId(revoke))
      throw new ClientError('parsing revoke', 'expected the 16 digits of an invitation ID, as --list shows them')
    const ttlMs = ttl === undefined ? undefined : durationArgument('ttl', ttl)
    const session = await this.session(flags)
    const run = () => {
      if (list) return listAll(session)
      if (revoke !== undefined) return revokeOne(session, revoke)
      return create(session, { ttlMs, uses, addresses: address?.split(',').map((each) => each.trim()) })
    }
    // Go peers lack the routes.
    await requireRoute('has no invitations', run())
  }
}

const note = (text: string) => process.stderr.write(`${text}\n`)
const timeText = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, '')

const invitationText = ({ id, state, expiresAt, uses, usedBy, peer }: Invitation): string =>
  [
    `${id} | ${state.toUpperCase()} | expiry: ${timeText(expiresAt)} | uses: ${usedBy.length} of ${uses} | created by ${peer}`,
    ...usedBy.map((each) => `  > used by ${each}`),
  ].join('\n')

async function create({ client, out }: Session, options: InviteOptions): Promise<void> {
  narrowStdout()
  const created = await client.invite(options)
  out.value(created, ROUTES.invite.answer.codec, ({ token }) => `ipfs-cluster-service init --join ${token}`)
  explain(escapeStrings(created), out.isJson)
}

function explain({ id, uses, expiresAt, addresses }: NewInvitation, isJson: boolean): void {
  if (!isJson)
    note(
      `Run this on the new machine, and then "ipfs-cluster-service daemon". To do both at once, replace "init" with "daemon".\nThe token admits ${countOf(uses, 'peer')} until ${timeText(expiresAt)}.\n` +
        `To revoke it: ipfs-cluster-ctl peers invite --revoke ${id}`,
    )
  if (addresses.every(isLoopback))
    note(
      `warning: the token has only loopback addresses (${addresses.join(', ')}), so other machines cannot use it. Fix: change cluster.listen_multiaddress, or pass --address`,
    )
}

async function listAll({ client, out }: Session): Promise<void> {
  const list = await client.invitations()
  out.value(list, ROUTES.invitations.answer.codec, ({ invitations }) => invitations.map(invitationText).join('\n'))
  const { unreachable } = escapeStrings(list)
  if (unreachable.length > 0)
    note(`warning: the invitations of unreachable peers are missing: ${unreachable.join(', ')}`)
}

async function revokeOne({ client, out }: Session, id: string): Promise<void> {
  const revoked = await client.revokeInvitation(id)
  out.value(revoked, ROUTES.revokeInvitation.answer.codec, invitationText)
  if (revoked.usedBy.length > 0)
    note('warning: the peers that have used the token keep the cluster secret. To lock them out, rotate the secret')
}
