/** Bugs planted in the code around the core. Bugs inside the core are in planted-bugs.ts. */
export interface Sabotage {
  /** The disk persists the term but not the vote. */
  readonly forgetVotes?: boolean
  /** Writes are reported durable before they are. */
  readonly skipFsync?: boolean
  /** `messagesAfterPersist` are sent immediately. */
  readonly answerEarly?: boolean
  /** After a crash during snapshot installation, the node keeps the old log that the snapshot should have replaced. */
  readonly keepSuperseded?: boolean
  /** A server without a log bootstraps a group even if another server has a log. */
  readonly bootstrapAgain?: boolean
}
