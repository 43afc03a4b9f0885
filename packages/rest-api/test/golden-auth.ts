/**
 * The authentication settings that the Go peer used when its responses were recorded. The peer had the same settings
 * for all of its APIs.
 */
export const RECORDED_AUTH = {
  basic_auth_credentials: { alice: 'secret1', bob: 'secret2', empty: '' },
  headers: { 'X-Golden': ['v1', 'v2'] },
  cors_allowed_origins: ['http://good.example'],
  cors_allowed_methods: ['GET', 'POST'],
  cors_allowed_headers: ['Authorization', 'X-Custom'],
  cors_exposed_headers: ['X-Golden'],
  cors_max_age: '10m0s',
}
