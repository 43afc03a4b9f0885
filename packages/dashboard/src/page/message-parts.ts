/** The titles of the pages in `docs` that the peers' messages cite. */
export const MANUAL_TITLES: Readonly<Record<string, string>> = {
  'operations/backup': 'Backing up and restoring the pinset',
  'operations/consensus': 'Choosing a consensus mode',
  'operations/dead-machine': 'Replace a dead machine',
  'operations/failures': 'Peer failures and maintenance',
  'operations/majority-lost': 'Recovering from a lost quorum',
  'operations/security': 'Security',
  'operations/split-brain': 'Recovering from a split brain',
  'operations/upgrading': 'Upgrading and changing settings',
  'operations/voters': 'Voters',
}

/** A path within a longer one, or in quotes, is a user's file. */
const PAGE = /(?<![^\s(])docs\/((?:operations|reference|internals)\/[\w/-]+)\.md(?:#[\w-]+)?/gi
/** A summary may be cut off within the code. */
const CODE = /`([^`\n]+)(?:`|(?<=…)$)/

const titleOf = (_: string, page: string): string =>
  page in MANUAL_TITLES ? `“${MANUAL_TITLES[page]}” in the manual` : 'the manual'

/**
 * Splits a message that is worded for a terminal. The parts at odd indexes are code. Pages of the manual get their
 * titles, because peers do not serve them.
 */
export const partsOf = (message: string): readonly string[] =>
  message.split(CODE).map((part, i) => (i % 2 === 0 ? part.replace(PAGE, titleOf) : part))
