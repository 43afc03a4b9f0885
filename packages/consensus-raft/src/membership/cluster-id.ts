/**
 * Whether two cluster ids match. An undefined id matches any id. Ids are compared because equal peersets do not imply
 * the same cluster: the same peers get a new cluster id when they bootstrap again or run `state recover`.
 */
export const isSameClusterId = (known: string | undefined, reported: string | undefined): boolean =>
  known === undefined || reported === undefined || known === reported
