export interface Difference {
  /** Identifies the row of docs/reference/compatibility.md that explains the difference, by the text in its first column. */
  row: string
  /** The exit code and output that this implementation produces instead of Go's. */
  exit?: number
  stdout?: string
  stderr?: string
}

const noResponse = 'An error occurred:\n  Code: 0\n  Message: …\n'
const notClusterApi: Difference = {
  row: '`status` of another API (pinning service)',
  exit: 1,
  stdout: '',
  stderr: 'error : the response is not a pin status: does --host point to the REST API of a cluster?\n',
}

/** What is not a peer ID may be a name, so the command asks the peer, which in these recordings is not running. */
const looksUpName: Difference = { row: 'Clearer messages', stdout: noResponse, stderr: '' }

const withHint = (stderr: string): Difference => ({ row: 'Clearer messages', stderr })

const gcFailed = (where: string): Difference => ({
  row: '`ipfs gc` that fails on a peer',
  exit: 1,
  stderr: `error collecting garbage: failed on ${where}\n`,
})

/**
 * The recorded runs of Go's ipfs-cluster-ctl for which this implementation intentionally gives another exit code or
 * output.
 */
export const DIFFERENCES: ReadonlyMap<string, Difference> = new Map<string, Difference>([
  ['ctl-bad-host', { row: 'More accepted input', stdout: noResponse, stderr: '' }],
  ['ctl-global-flag-after-command', { row: 'More accepted input', stdout: '{\n    "code": 0,\n    "message": …\n}\n' }],
  [
    'ctl-add-bad-expire',
    withHint('error parsing expire-in: time: invalid duration "soon": write it as 30m, 12h or 90d\n'),
  ],
  ['ctl-peers-rm-bad', looksUpName],
  ['ctl-pin-add-bad-allocations', looksUpName],
  [
    'ctl-sync-gone',
    withHint(
      'No help topic for \'sync\'\nUse "recover" instead: it queries IPFS again and retries failed operations.\n',
    ),
  ],
  [
    'ctl-unknown-subcommand',
    withHint(
      "No help topic for 'add'\n" +
        'A new peer adds itself: start it with "ipfs-cluster-service daemon --join TOKEN". "peers invite" prints a token.\n',
    ),
  ],
  ['ctl-refused-status-one', { row: '`status CID` that fails', stdout: noResponse }],
  [
    'ctl1-auth-none-status-one-json',
    {
      row: '`status CID` that fails',
      stdout: '{\n    "code": 401,\n    "message": "unauthorized: no auth provided"\n}\n',
    },
  ],
  [
    'ctl1-pin-ls-filter-bogus',
    {
      row: '`pin ls --filter` with only unknown words',
      exit: 1,
      stdout: '',
      stderr: 'error parsing filter flag: invalid filter name: bogus\n',
    },
  ],
  ['ctl1-ipfsdown-gc', gcFailed('1 of 1 peer: down')],
  ['ctl3-down-gc', gcFailed('1 of 3 peers: peer2')],
  ['ctl3-down-gc-json', gcFailed('1 of 3 peers: peer2')],
  ['ctl1-wrong-api-pinsvc', notClusterApi],
  ['ctl1-wrong-api-pinsvc-json', notClusterApi],
])
