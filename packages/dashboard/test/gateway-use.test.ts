import { expect, test } from 'vitest'
import { gatewayUse } from '../src/page/gateway-use.ts'

test.each([
  [undefined, 'http://localhost:9094', 'off'],
  ['javascript:alert(1)', 'http://localhost:9094', 'off'],
  ['http://localhost:8080', 'http://127.0.0.1:9094', 'frame'],
  ['http://localhost:8080', 'http://10.0.0.1:9094', 'local'],
  ['http://gateway.localhost:8080', 'https://admin.example.org', 'local'],
  ['https://example.net', 'http://localhost:9094', 'frame'],
  ['https://example.net', 'https://example.net', 'same-origin'],
  ['http://example.net', 'https://admin.example.org', 'link'],
  ['http://[2001:db8::1]:8080', 'http://10.0.0.1:9094', 'link'],
])('the use of a gateway at %s for a dashboard at %s is %s', (url, own, use) => {
  expect(gatewayUse({ url, hasSubdomains: false }, new URL('/ui/', own))).toBe(use)
})
