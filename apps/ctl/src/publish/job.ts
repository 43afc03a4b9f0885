import type { AddedOutput, CidText, GatewayInfo, PinOptions } from '@cluster/interface'
import type { Session } from '../commands/base-command.ts'
import type { RuleCheck } from './rule-files.ts'
import type { SiteFiles } from './site-files.ts'
import type { StoredContent } from './stored.ts'

type Replication = Pick<PinOptions, 'replicationFactorMin' | 'replicationFactorMax'>

export interface LocalContent extends Pick<StoredContent, 'name' | 'isFolder'> {
  readonly files: SiteFiles
}

/** What every step of a publication needs. */
export interface Job extends Session {
  readonly gateway: GatewayInfo
  readonly content: LocalContent | StoredContent
  readonly allowsHidden: boolean
  /** When the link expires, in Unix milliseconds. */
  readonly expiresAt: number | undefined
  readonly replication: Replication
  /** The peers for the upload. A version stays on the peers that have its CID. */
  readonly userAllocations: PinOptions['userAllocations']
  readonly timeoutMs: number
}

/** The result for the root. */
export type Upload = AddedOutput & { readonly cid: CidText }

export const rulesOf = ({ content }: Job): Pick<RuleCheck, 'notes' | 'siteOnly' | 'hiddenByRules'> =>
  'files' in content ? content.files : content.rules
