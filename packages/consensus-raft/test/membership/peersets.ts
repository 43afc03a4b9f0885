import type { LogStatus } from '@cluster/raft'

/** In a peerset, each letter is a member, and a capital letter is a voter. */
export const idsOf = (peerset: string): string[] => [...peerset.toLowerCase()]

export const statusOf = (peerset: string, log: LogStatus['log'] = 'member', group = 'one'): LogStatus => ({
  log,
  group,
  isNew: false,
  members: [...peerset].map((id) => ({ id: id.toLowerCase(), suffrage: /[A-Z]/.test(id) ? 'voter' : 'non-voter' })),
})
