// Mounts the REST API in a fastify application. `node plugin.ts [port]`
import { restApi } from '@cluster/rest-api'
import { fastify } from 'fastify'
import { cluster } from './toy.ts'

const app = fastify()
app.register(restApi, { cluster, prefix: '/cluster' })
app.get('/', () => 'this page is not part of the cluster')

const [, , port = '8080'] = process.argv
console.log(`listening at ${await app.listen({ host: '127.0.0.1', port: Number(port) })}`)
process.once('SIGTERM', () => void app.close())
