// Runs the same REST server as a cluster peer does. `node embed.ts [multiaddress]`
import { createRestServer, restApiConfig } from '@cluster/rest-api'
import { systemClock as clock, silentLogger as logger } from '@cluster/runtime'
import { cluster as api } from './toy.ts'

const [, , address = '/ip4/127.0.0.1/tcp/9094'] = process.argv
const server = createRestServer({ api, clock, logger }, restApiConfig.parse({ http_listen_multiaddress: address }))
await server.start()
console.log(`listening at ${server.addresses.join(', ')}`)
process.once('SIGTERM', () => void server.stop())
