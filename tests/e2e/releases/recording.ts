/** An account. `admin` is that of the administrators. */
export type Login = 'admin' | 'tenant' | 'studio'

/** A request that changes nothing. */
export type Question =
  | { readonly as: Login; readonly route: string; readonly account?: Login }
  | { readonly as: Login; readonly ctl: string }
  | { readonly as: Login; readonly s3: string; readonly input: object }
  | { readonly url: string }

/** A question, and what the release has answered. */
export interface View {
  readonly question: Question
  readonly answer: object
}

/** A command of ctl that reverts a change, and the views from before that change. */
export interface Reversal {
  readonly as: Login
  readonly ctl: string
  readonly views: readonly View[]
}

/** A multipart upload that has its parts 1 and 3. */
export interface UnfinishedUpload {
  readonly as: Login
  readonly object: { readonly Bucket: string; readonly Key: string; readonly UploadId: string }
  readonly headers: object
  readonly etags: readonly [first: string, third: string]
}

export interface Backup {
  readonly as: Login
  readonly name: string
  /** The host name and the path from which it was saved. */
  readonly source: string
  readonly isDaily: boolean
  /** The versions that its policy keeps beside one more of the same day, newest first. */
  readonly keptAfterNext: readonly string[]
}

export interface FollowedName {
  readonly name: string
  readonly key: string
  /** IPNS records in base64, with a lower and a higher sequence number than the cluster has seen. */
  readonly olderRecord: string
  readonly newerRecord: string
  /** The versions once the cluster has seen the newer record, newest first. */
  readonly nextVersions: readonly string[]
}

/** The file `recording.json` of an archive: what a user has stored with a release, and what that release has listed. */
export interface Recording {
  /** In Unix milliseconds. */
  readonly stoppedAt: number
  /** The JSON values of each response to an administrator, by route. */
  readonly lists: Record<string, unknown[]>
  /** The uploaded bytes in base64, by `CID/PATH`. */
  readonly files: Record<string, string>
  /** The roots that were unpinned, and are in their grace period. */
  readonly removed: string[]
  /** By account. */
  readonly tokens: Record<string, string>
  /** What the gateway serves, by URL, and the URLs that were taken down. */
  readonly pages: Record<string, string>
  readonly blocked: string[]

  // The archives before 2.0.0 lack the following.
  readonly s3Keys?: Record<string, { readonly accessKeyId: string; readonly secretAccessKey: string }>
  readonly views?: View[]
  /** Without these, the newest unpin in the history is the one to undo. */
  readonly reversals?: Reversal[]
  readonly uploads?: UnfinishedUpload[]
  readonly backups?: Backup[]
  readonly followed?: FollowedName[]
  /** The links that end within a day. */
  readonly expiring?: string[]
}

export const DOMAIN = 'gateway.example'
/** The name does not resolve, so the events stay in the queue. */
export const WEBHOOK = { url: 'http://receiver.invalid/events', secret: `whsec_${'A'.repeat(43)}=` }

/** The parts of each multipart upload. All but the last need 5 MiB, and their chunks repeat to keep the archives small. */
export const partsOf = (login: Login): readonly [Buffer, Buffer, Buffer] => [
  Buffer.alloc(5 << 20, `1 of ${login}`.padEnd(16)),
  Buffer.alloc(5 << 20, `2 of ${login}`.padEnd(16)),
  Buffer.from(`the end of ${login}\n`),
]
