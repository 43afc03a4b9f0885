import type { Row } from './row.ts'

/** The command contacts no peer. */
const OFFLINE: readonly Row[] = []

const PINNED = 'CID=add -Q --replication 2 --name $NAME --wait $FILE'
const UNPINNED = 'CID=add -Q --no-pin $FILE'
const VERSION = 'CID=add -Q --name $NAME --keep 2 --wait $FILE'
const SAVED = 'save --name $NAME --wait-timeout 20s $DIR'
const SITE = 'publish --name $NAME $DIR'
const ACCOUNT = 'accounts create $NAME'
const TOKEN = 'TOKEN=tokens create $NAME --label laptop'
const REQUEST = '--account $NAME pin add --name photo $EVERYWHERE'
const OBJECT = { given: [ACCOUNT], hasObject: true, only: 'in memory' } as const
const WAIT = '--wait --wait-timeout 20s'
const PEER_IS_DOWN = ['stopped', 'unreachable'] as const

const isPinned = (cid: string) => ({ line: `status --no-table ${cid}`, prints: ['$HERE * PINNED', '$OTHER * PINNED'] })

/**
 * The rows for each command of ctl, by its ID. They run in this order, on one cluster. The first named pin and the first
 * account are thus made during the outage.
 */
export const TABLE: Readonly<Record<string, readonly Row[]>> = {
  add: [
    // This row comes first, since the upload is refused once the metrics of the absent peer have expired.
    {
      line: 'add -Q --replication 3 --name $NAME $FILE',
      needsPeer: { why: 'three replicas need three peers', code: 2 },
    },
    { line: 'add -Q $FILE', effect: isPinned('$OUTPUT') },
    { line: 'add -Q --local $FILE', effect: isPinned('$OUTPUT') },
    { line: `add -Q ${WAIT} $FILE`, effect: isPinned('$OUTPUT') },
    { line: `add -Q --replication 2 ${WAIT} $FILE`, effect: isPinned('$OUTPUT') },
    { line: `add -Q --replication 1 ${WAIT} $FILE`, effect: { line: 'cat $OUTPUT', prints: '$NAME' } },
    { line: `add -Q --local --replication 2 ${WAIT} $FILE`, effect: isPinned('$OUTPUT') },
    {
      line: `add -Q --name $NAME --keep 2 ${WAIT} $FILE`,
      effect: { line: 'pin get --pinned $NAME', prints: '$OUTPUT' },
    },
  ],
  publish: [
    {
      line: 'publish --name $NAME --wait-timeout 20s $DIR',
      prints: 'http://$NAME.sites.test',
      effect: { line: 'cat $NAME/index.html', prints: '$NAME' },
    },
  ],
  // The first account would switch the format itself, and leave this command nothing to do.
  'finalize-upgrade': [
    {
      line: 'finalize-upgrade --yes',
      needsPeer: { why: 'it may have been downgraded since it was last seen', code: 2, outages: PEER_IS_DOWN },
      effect: { line: 'finalize-upgrade --yes', prints: 'already has the latest data format' },
    },
  ],
  ls: [
    { given: ['CID=add -Q -r --replication 1 --wait $DIR'], line: 'ls $CID', prints: 'index.html' },
    { ...OBJECT, line: '--account $NAME ls s3://photos/a', prints: 'file * b' },
  ],
  diff: [{ given: ['CID=add -Q -r --replication 1 --wait $DIR'], line: 'diff $TWICE $CID', prints: 'index.html' }],
  get: [
    { line: 'get --output $OUT $TWICE', writes: 'TWICE' },
    {
      given: ['CID=add -Q -w --replication 1 --wait $FILE'],
      line: 'get --missing --output $DIR $CID',
      prints: 'saved',
    },
    { ...OBJECT, line: '--account $NAME get --output $OUT s3://photos/a/b', writes: '$NAME' },
  ],

  'pin:add': [
    { given: [UNPINNED], line: `pin add ${WAIT} $CID`, effect: isPinned('$CID') },
    { given: [UNPINNED], line: `pin add --replication 2 ${WAIT} $CID`, effect: isPinned('$CID') },
    { line: `pin add ${WAIT} $REMOTE`, effect: isPinned('$REMOTE'), only: 'in memory' },
  ],
  'pin:update': [
    { given: [UNPINNED], line: `pin update ${WAIT} $EVERYWHERE $CID`, effect: isPinned('$CID') },
    { given: [UNPINNED], line: `pin update ${WAIT} $TWICE $CID`, effect: isPinned('$CID') },
  ],
  'pin:ls': [{ line: 'pin ls --consistent', prints: ['$EVERYWHERE', '$TWICE'] }],
  'pin:edit': [
    { line: 'pin edit --name $NAME $TWICE', effect: { line: 'pin ls $NAME', prints: '$TWICE' } },
    {
      given: ['CID=add -Q --replication 1 --wait $FILE'],
      line: 'pin edit --replication 2 $CID',
      effect: isPinned('$CID'),
    },
  ],
  'pin:set': [
    { given: [UNPINNED], line: `pin set ${WAIT} $NAME $CID`, effect: { line: 'cat $NAME', prints: '$NAME' } },
  ],
  'pin:get': [{ given: [VERSION], line: 'pin get --pinned $NAME', prints: '$CID' }],
  'pin:versions': [{ given: [VERSION], line: 'pin versions -q $NAME', prints: '$CID' }],
  'pin:explain': [{ line: 'pin explain $TWICE', prints: ['$HERE', '$OTHER', '$ABSENT', 'Cause:'] }],
  'pin:import': [{ given: [UNPINNED], input: '$CID', line: 'pin import $OUT', effect: isPinned('$CID') }],
  status: [
    { line: 'status --no-table', prints: ['$EVERYWHERE', '$HERE * PINNED', '$OTHER * PINNED'] },
    { line: `status ${WAIT} $EVERYWHERE`, prints: '$OTHER * PINNED' },
    { line: 'status --under-replicated', prints: '$TWICE' },
  ],
  verify: [
    { line: 'verify --local $EVERYWHERE', prints: '$HERE: 1 pin*OK' },
    { line: 'verify', prints: ['$HERE', '$OTHER'], needsPeer: { why: 'only it can read its replicas', code: 1 } },
  ],

  save: [{ line: SAVED, effect: { line: 'cat $NAME/index.html', prints: '$NAME' } }],
  find: [
    {
      given: [SAVED, 'files add $FILE $NAME/new', 'files rm $NAME/index.html'],
      line: 'find $NAME index',
      prints: 'deleted * $NAME/index.html',
    },
  ],
  'files:add': [
    {
      given: [SAVED],
      line: `files add ${WAIT} $FILE $NAME/new`,
      effect: { line: 'ls $NAME', prints: ['index.html', 'new'] },
    },
  ],
  'files:rm': [
    {
      given: [SAVED, 'files add $FILE $NAME/new'],
      line: `files rm ${WAIT} $NAME/index.html`,
      effect: isPinned('$OUTPUT'),
    },
  ],
  backup: [{ line: 'backup $OUT', writes: '$TWICE' }],
  restore: [
    {
      given: [PINNED, 'backup $OUT', 'pin rm --no-status $CID'],
      line: 'restore $OUT',
      prints: '1 added',
      effect: isPinned('$CID'),
    },
  ],
  history: [
    { given: [PINNED, 'pin rm $NAME'], line: 'history $NAME', prints: '$CID' },
    {
      given: ['add --name $NAME --wait $FILE', 'pin rm $NAME'],
      line: 'history --purge --yes',
      needsPeer: { why: 'each peer ends its own grace period', code: 1, outages: PEER_IS_DOWN },
    },
  ],
  undo: [{ given: [PINNED, 'pin rm $NAME'], line: 'undo $NAME', effect: isPinned('$CID') }],
  cat: [
    { line: 'cat $TWICE', prints: 'TWICE' },
    // IPFS looks for the content for half a minute.
    { line: 'cat $ONCE', needsPeer: { why: 'it has the only replica', code: 2 }, only: 'in memory' },
  ],
  'pin:rm': [
    { given: [PINNED], line: `pin rm ${WAIT} $CID`, effect: { line: 'pin ls', lacks: '$CID' } },
    { given: ['CID=add -Q --wait $FILE'], line: `pin rm ${WAIT} $CID`, effect: { line: 'pin ls', lacks: '$CID' } },
    // From here on, the absent peer has no last replica.
    { line: 'pin rm $ONCE', effect: { line: 'pin ls', lacks: '$ONCE' } },
  ],

  'sites:ls': [{ given: [SITE], line: 'sites ls', prints: 'http://$NAME.sites.test' }],
  'sites:add': [{ given: [VERSION], line: 'sites add $NAME', effect: { line: 'sites ls', prints: '$NAME * $CID' } }],
  'sites:rollback': [
    {
      given: [SITE, 'CID=pin get $NAME', 'publish --name $NAME $FILE'],
      line: 'sites rollback --wait-timeout 20s $NAME',
      effect: { line: 'sites ls', prints: '$NAME * $CID' },
    },
  ],
  'sites:rm': [{ given: [SITE], line: 'sites rm $NAME', effect: { line: 'sites ls', lacks: '$NAME' } }],
  'denylist:add': [{ given: [UNPINNED], line: 'denylist add $CID', effect: { line: 'denylist ls', prints: '$CID' } }],
  'denylist:ls': [{ given: [UNPINNED, 'denylist add $CID'], line: 'denylist ls', prints: '$CID' }],
  'denylist:rm': [
    {
      given: [UNPINNED, 'denylist add $CID'],
      line: 'denylist rm $CID',
      effect: { line: 'denylist ls', lacks: '$CID' },
    },
  ],
  'denylist:import': [
    {
      given: [UNPINNED],
      input: '/ipfs/$CID\n',
      line: 'denylist import --name $NAME $OUT',
      effect: { line: 'denylist ls', prints: '$NAME' },
    },
  ],

  'accounts:create': [{ line: ACCOUNT, effect: { line: 'accounts ls', prints: '$NAME' } }],
  'accounts:ls': [{ given: [ACCOUNT], line: 'accounts ls', prints: '$NAME' }],
  'accounts:show': [{ given: [ACCOUNT], line: 'accounts show $NAME', prints: '$NAME' }],
  'accounts:update': [
    {
      given: [ACCOUNT],
      line: 'accounts update --max-pins 777 $NAME',
      effect: { line: 'accounts show $NAME', prints: '777' },
    },
  ],
  'accounts:suspend': [
    { given: [ACCOUNT], line: 'accounts suspend $NAME', effect: { line: 'accounts show $NAME', prints: 'SUSPENDED' } },
  ],
  'accounts:resume': [
    {
      given: [ACCOUNT, 'accounts suspend $NAME'],
      line: 'accounts resume $NAME',
      effect: { line: 'accounts show $NAME', lacks: 'SUSPENDED' },
    },
  ],
  'accounts:rm': [
    {
      given: [ACCOUNT, REQUEST],
      line: 'accounts rm --force --yes $NAME',
      effect: { line: 'accounts ls', lacks: '$NAME' },
    },
  ],
  'tokens:create': [
    {
      given: [ACCOUNT],
      line: 'tokens create $NAME',
      effect: { line: '--token $OUTPUT accounts show', prints: '$NAME' },
    },
    {
      given: [ACCOUNT, TOKEN],
      line: '--token $TOKEN tokens create --upload --max-bytes 1MB --label form',
      effect: { line: 'tokens ls $NAME', prints: 'form' },
    },
    {
      given: [ACCOUNT],
      line: 'tokens create $NAME --s3',
      prints: 'AWS_SECRET_ACCESS_KEY=',
      effect: { line: 'tokens ls $NAME', prints: 'ACTIVE * S3 key' },
    },
  ],
  'tokens:ls': [{ given: [ACCOUNT, TOKEN], line: 'tokens ls $NAME', prints: 'laptop * ACTIVE' }],
  'tokens:revoke': [
    {
      given: [ACCOUNT, TOKEN, 'ID=tokens ls $NAME'],
      line: 'tokens revoke $ID',
      effect: { line: 'tokens ls $NAME', prints: '$ID * REVOKED' },
    },
  ],
  'requests:ls': [{ given: [ACCOUNT, REQUEST], line: '--account $NAME requests ls', prints: '$EVERYWHERE' }],
  'requests:rm': [
    {
      given: [ACCOUNT, REQUEST, 'ID=--account $NAME requests ls'],
      line: 'requests rm $ID',
      effect: { line: '--account $NAME requests ls', lacks: '$ID' },
    },
  ],
  'buckets:ls': [
    { given: [ACCOUNT], line: 'buckets ls', only: 'with daemons' },
    { ...OBJECT, line: 'buckets ls', prints: 'photos | $NAME | 1 object' },
  ],
  'sites:grant': [
    {
      given: [ACCOUNT],
      line: 'sites grant $NAME.example $NAME',
      effect: { line: 'sites ls', prints: '$NAME.example' },
    },
  ],

  id: [{ line: 'id', prints: '$HERE_ID' }],
  version: [{ line: 'version', prints: '*.*.*' }],
  dashboard: [{ line: 'dashboard --json', prints: 'http://127.0.0.1:*/ui' }],
  health: [{ line: 'health', verdict: 4, prints: '$ABSENT' }],
  'health:graph': [{ line: 'health graph', prints: ['digraph', '$HERE_ID', '$OTHER_ID'] }],
  'health:metrics': [{ line: 'health metrics freespace', prints: ['$HERE_ID', '$OTHER_ID'] }],
  'health:alerts': [
    // An alert takes up to 45 s, which the daemons do not spend.
    { line: 'health alerts', only: 'with daemons' },
    { line: 'health alerts', effect: { line: 'health alerts', prints: '$ABSENT_ID: freespace' }, only: 'in memory' },
  ],
  'health:bandwidth': [{ line: 'health bandwidth', prints: 'raft' }],
  'log:level': [{ line: 'log level $NAME:debug', effect: { line: 'log level', prints: '$NAME:debug', isLocal: true } }],
  'config:reload': [{ line: 'config reload', prints: 'nothing', only: 'with daemons' }],
  'ipfs:gc': [
    { line: 'ipfs gc --local', prints: '$HERE: freed', effect: isPinned('$EVERYWHERE') },
    { line: 'ipfs gc', prints: ['$HERE', '$OTHER'], needsPeer: { why: 'only it can free its space', code: 1 } },
  ],

  'peers:ls': [{ line: 'peers ls --no-table', prints: ['$HERE_ID', '$OTHER_ID', '$ABSENT_ID'] }],
  'peers:check': [
    { line: 'peers check $ABSENT', prints: 'Safe to stop: yes' },
    { line: 'peers check $OTHER', verdict: 4, prints: 'Safe to stop: NO' },
    { line: 'peers check $ABSENT $OTHER', verdict: 4, prints: ['together', 'Safe to stop: NO'] },
  ],
  'peers:invite': [
    { line: 'peers invite --uses 7', prints: '--join', effect: { line: 'peers invite --list', prints: '0 of 7' } },
  ],
  'peers:maintenance': [
    {
      line: 'peers maintenance $ABSENT',
      effect: { line: 'peers admin-state', prints: '$ABSENT_ID * maintenance' },
      after: ['peers maintenance --undo $ABSENT'],
    },
    {
      given: ['peers maintenance $ABSENT'],
      line: 'peers maintenance --undo $ABSENT',
      effect: { line: 'peers admin-state', lacks: '$ABSENT_ID' },
    },
  ],
  'peers:admin-state': [
    {
      given: ['peers maintenance $ABSENT'],
      line: 'peers admin-state',
      prints: '$ABSENT_ID * maintenance',
      after: ['peers maintenance --undo $ABSENT'],
    },
  ],
  'public-backups:allow': [
    {
      line: 'public-backups allow',
      effect: { line: 'pin ls', prints: 'public backups allowed' },
      after: ['public-backups refuse'],
    },
  ],
  'public-backups:refuse': [
    {
      given: ['public-backups allow'],
      line: 'public-backups refuse',
      effect: { line: 'pin ls', lacks: 'public backups allowed' },
    },
  ],
  moves: [{ line: 'moves', prints: 'Copying: ' }],
  'moves:pause': [{ line: 'moves pause', effect: { line: 'moves', prints: 'Paused: yes' }, after: ['moves resume'] }],
  'moves:resume': [{ given: ['moves pause'], line: 'moves resume', effect: { line: 'moves', prints: 'Paused: no' } }],
  'moves:limit': [
    { line: 'moves limit 7MB', effect: { line: 'moves', prints: 'Limit: 7*MB' }, after: ['moves limit off'] },
  ],
  replication: [{ line: 'replication', prints: 'from its service.json' }],
  'replication:set': [
    {
      line: 'replication set 2',
      effect: { line: 'replication', prints: 'Default replication: 2' },
      after: ['replication unset'],
    },
  ],
  'replication:unset': [
    {
      given: ['replication set 2'],
      line: 'replication unset',
      effect: { line: 'replication', lacks: 'from the cluster' },
    },
  ],
  rebalance: [{ line: 'rebalance', prints: ['$HERE_ID | * pins', '$OTHER_ID | * pins'] }],
  recover: [
    { line: 'recover $TWICE', effect: { line: 'pin ls $TWICE', lacks: '$ABSENT_ID' }, during: PEER_IS_DOWN },
    { line: `recover ${WAIT} $EVERYWHERE`, prints: '$OTHER * PINNED' },
  ],
  'peers:drain': [
    {
      line: 'peers drain $ABSENT',
      effect: isPinned('$TWICE_MORE'),
      after: ['peers drain --undo $ABSENT'],
    },
  ],
  // This row ends the outage, so it must be the last that runs.
  'peers:rm': [{ line: 'peers rm $ABSENT', effect: { line: 'peers ls --no-table', lacks: '$ABSENT_ID' } }],

  'context:ls': OFFLINE,
  'context:set': OFFLINE,
  'context:use': OFFLINE,
  'context:rm': OFFLINE,
  'plugins:ls': OFFLINE,
  'plugins:install': OFFLINE,
  'plugins:link': OFFLINE,
  'plugins:update': OFFLINE,
  'plugins:inspect': OFFLINE,
  'plugins:uninstall': OFFLINE,
  completion: OFFLINE,
  commands: OFFLINE,
}
