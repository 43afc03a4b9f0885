import { it } from 'vitest'
import { expectProportionalTraffic } from './support/proportion.ts'

it('makes calls in proportion to the peers at most, up to 30 peers', () => expectProportionalTraffic(30))
