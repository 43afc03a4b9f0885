import { expect, it } from 'vitest'
import { httpApiSection } from '../src/config.ts'
import { restApiConfig } from '../src/index.ts'
import { defaultIpfsProxyConfig } from '../src/proxy/config.ts'

const HTTP = {
  http_listen_multiaddress: ['/ip4/127.0.0.1/tcp/9094'],
  ssl_cert_file: '',
  ssl_key_file: '',
  read_timeout: 0,
  read_header_timeout: 5_000,
  write_timeout: 0,
  idle_timeout: 120_000,
  max_header_bytes: 4096,
  basic_auth_credentials: null,
  http_log_file: '',
  headers: {},
  cors_allowed_headers: [],
  cors_max_age: 0,
}

it('lets any origin read from an embedded server by default', () => {
  const cors = {
    cors_allowed_origins: ['*'],
    cors_allowed_methods: ['GET'],
    cors_exposed_headers: ['Content-Type', 'X-Stream-Output', 'X-Chunked-Output', 'X-Content-Length'],
    cors_allow_credentials: true,
  }
  expect(restApiConfig.parse({})).toEqual({ ...HTTP, ...cors })
  const none = { cors_allowed_origins: [], cors_exposed_headers: [], cors_allow_credentials: false }
  expect(restApiConfig.parse(none)).toEqual({ ...HTTP, ...cors, ...none })
})

it('uses the defaults of Go for keys missing from service.json', () => {
  expect(httpApiSection.parse({})).toEqual({
    ...HTTP,
    libp2p_listen_multiaddress: [],
    id: '',
    private_key: '',
    cors_allowed_origins: [],
    cors_allowed_methods: [],
    cors_exposed_headers: [],
    cors_allow_credentials: false,
  })
})

it('has the defaults of Go for the proxy', () => {
  expect(defaultIpfsProxyConfig).toEqual({
    listen_multiaddress: ['/ip4/127.0.0.1/tcp/9095'],
    node_multiaddress: '/ip4/127.0.0.1/tcp/5001',
    node_https: false,
    log_file: '',
    read_timeout: 0,
    read_header_timeout: 5_000,
    write_timeout: 0,
    idle_timeout: 60_000,
    max_header_bytes: 4096,
    extract_headers_extra: [],
    extract_headers_path: '/api/v0/version',
    extract_headers_ttl: 300_000,
  })
})
