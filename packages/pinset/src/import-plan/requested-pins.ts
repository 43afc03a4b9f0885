import { type Pin, pinViews } from '@cluster/interface'

/**
 * Selects what an import compares: the source's pin (`theirs`) and the cluster's (`ours`). An import changes only the
 * administrator's own pin. So if accounts request the CID in the cluster, the own pins are compared, and the result is
 * undefined if the source has none. Otherwise the whole pin is imported, so that requested content is not lost.
 */
export function comparable(listed: Pin, found: Pin | undefined): { theirs: Pin; ours: Pin | undefined } | undefined {
  const [source, known] = [pinViews(listed), found && pinViews(found)]
  const theirs = known?.requesters.length ? source.own : source.effective
  return theirs && { theirs, ours: known?.own }
}
