import { expect, test } from 'vitest'
import { dashboardUrls } from '../src/peer/dashboard-urls.ts'

test.each([
  ['/ip4/127.0.0.1/tcp/9094', false, ['http://127.0.0.1:9094/ui/']],
  ['/ip4/0.0.0.0/tcp/80', true, ['https://localhost:80/ui/', 'https://10.0.0.1:80/ui/', 'https://[fd00::1]:80/ui/']],
  ['/ip6/::1/tcp/1', false, ['http://[::1]:1/ui/']],
  ['/dns4/peer.example/tcp/2', false, ['http://peer.example:2/ui/']],
  ['/unix/run/api.sock', false, []],
])('returns the dashboard URLs for %s (TLS: %s)', (address, hasTls, urls) => {
  expect(dashboardUrls([address], { hasTls, ips: ['10.0.0.1', 'fd00::1'] })).toEqual(urls)
})
