import type { Invitation, InvitationList, NewInvitation } from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asList, asNumber, asObject, asString, asStrings } from './json-values.ts'

export const INVITATION_STATES = ['open', 'used', 'revoked', 'expired'] as const satisfies Invitation['state'][]

const fieldsOf = ({ id, peer, state, expiresAt, uses, usedBy }: Invitation) => ({
  id,
  peer,
  state,
  expires_at: new Date(expiresAt).toISOString(),
  uses,
  used_by: usedBy,
})

export const invitation: Codec<Invitation> = {
  name: 'Invitation',
  encode: (value) => JSON.stringify(fieldsOf(value)),
  decode: (json) => {
    const o = asObject(json)
    return {
      id: asString(o.id),
      peer: asString(o.peer),
      state: INVITATION_STATES.find((state) => state === o.state) ?? 'open',
      expiresAt: Date.parse(asString(o.expires_at)),
      uses: asNumber(o.uses),
      usedBy: asStrings(o.used_by),
    }
  },
}

export const newInvitation: Codec<NewInvitation> = {
  name: 'NewInvitation',
  encode: (value) => JSON.stringify({ ...fieldsOf(value), addresses: value.addresses, token: value.token }),
  decode: (json) => {
    const { addresses, token } = asObject(json)
    return { ...invitation.decode(json), addresses: asStrings(addresses), token: asString(token) }
  },
}

export const invitationList: Codec<InvitationList> = {
  name: 'InvitationList',
  encode: ({ invitations, unreachable }) => JSON.stringify({ invitations: invitations.map(fieldsOf), unreachable }),
  decode: (json) => {
    const { invitations, unreachable } = asObject(json)
    return { invitations: asList(invitations).map(invitation.decode), unreachable: asStrings(unreachable) }
  },
}
