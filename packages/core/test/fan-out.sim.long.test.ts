import { it } from 'vitest'
import { expectProportionalTraffic } from './support/proportion.ts'

it('makes calls in proportion to the peers at most, up to 100 peers', () => expectProportionalTraffic(100))
