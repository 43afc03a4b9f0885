import { describe, expect, it } from 'vitest'
import { VARIABLES } from '../../src/config/environment.ts'
import { variableWarnings } from '../../src/config/variable-names.ts'

const meant = (name: string, value = 'x') => variableWarnings({ [name]: value }).map(({ fix }) => fix)

describe('an unknown CLUSTER_ variable', () => {
  it.each([
    // Names that use the top-level key of service.json instead of the section name, or in addition to it.
    ['CLUSTER_ALLOCATOR_ALLOCATEBY', 'CLUSTER_BALANCED_ALLOCATEBY'],
    ['CLUSTER_API_RESTAPI_HTTPLISTENMULTIADDRESS', 'CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'],
    ['CLUSTER_INFORMER_TAGS_TAGS', 'CLUSTER_TAGS_TAGS'],
    ['CLUSTER_CONSENSUS_RAFT_INITPEERSET', 'CLUSTER_RAFT_INITPEERSET'],
    ['CLUSTER_CLUSTER_SECRET', 'CLUSTER_SECRET'],
    // Names that keep the underscores of the key in service.json.
    ['CLUSTER_REPLICATION_FACTOR_MIN', 'CLUSTER_REPLICATIONFACTORMIN'],
    ['CLUSTER_PEER_NAME', 'CLUSTER_PEERNAME'],
    ['CLUSTER_RESTAPI_HTTP_LISTEN_MULTIADDRESS', 'CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'],
    ['CLUSTER_REST_API_BASIC_AUTH_CREDENTIALS', 'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS'],
    // Names with a wrong word, or with a word from an old release.
    ['CLUSTER_REST_HTTPLISTENMULTIADDRESS', 'CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'],
    ['CLUSTER_RESTAPI_LISTENMULTIADDRESS', 'CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'],
    ['CLUSTER_IPFSHTTP_NODEMULTIADDR', 'CLUSTER_IPFSHTTP_NODEMULTIADDRESS'],
    ['CLUSTER_PROXY_NODEMULTIADDRESS', 'CLUSTER_IPFSPROXY_NODEMULTIADDRESS'],
    ['CLUSTER_PROXYAPI_LISTENMULTIADDRESS', 'CLUSTER_IPFSPROXY_LISTENMULTIADDRESS'],
    ['CLUSTER_RESTAPI_BASICAUTHCREDS', 'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS'],
    ['CLUSTER_RAFT_PEERSET', 'CLUSTER_RAFT_INITPEERSET'],
    ['CLUSTER_MONITORINGINTERVAL', 'CLUSTER_MONITORPINGINTERVAL'],
    ['CLUSTER_REPLICATIONFACTOR', 'CLUSTER_REPLICATIONFACTORMIN'],
    ['CLUSTER_SECRETS', 'CLUSTER_SECRET'],
  ])('%s causes a warning that suggests %s', (name, known) => {
    expect(meant(name)).toEqual([`use ${known}`])
  })

  it('causes a warning that lists all keys of its section if none is similar', () => {
    expect(meant('CLUSTER_METRICS_LISTENMULTIADDRESS')).toEqual([
      'CLUSTER_METRICS_ must be followed by one of ENABLESTATS, PROMETHEUSENDPOINT, REPORTINGINTERVAL',
    ])
  })

  it.each([
    'CLUSTER_SERVICE_HOST',
    'CLUSTER_SERVICE_PORT_API',
    'CLUSTER_PORT',
    'CLUSTER_PORT_9094_TCP_ADDR',

    'CLUSTER_RESTAPI_SERVICE_PORT',
    'CLUSTER_RESTAPI_PORT_9094_TCP',
    'CLUSTER_NAME',
    'CLUSTER_REGION',
    'CLUSTER_USERNAME',
    'CLUSTER_ID',
    'CLUSTER_CREDENTIALS',
    'CLUSTER_CRDT_TRUSTEDPEERS',
    'CLUSTERS',
  ])('%s is assumed to belong to another program', (name) => {
    expect(meant(name)).toEqual([])
  })
})

it('every variable is suggested for any spelling of the path of its key', () => {
  for (const [name, { path }] of VARIABLES) {
    const written = `CLUSTER_${path.join('_').toUpperCase()}`
    expect(meant(written), written).toEqual(written === name ? [] : [`use ${name}`])
  }
})
