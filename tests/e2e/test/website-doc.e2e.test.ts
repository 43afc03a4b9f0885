import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { pageText } from '../src/pages.ts'
import { freePorts } from '../src/ports.ts'
import { blocksIn, inTerminal, stepsIn } from '../src/terminal.ts'

it('the guide publishes a site, rolls it back, gives it a domain and takes it offline', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  const [port] = await freePorts(1)
  const page = (await pageText('website')).replaceAll('8090', String(port))
  const [settings = ''] = blocksIn(page, 'json')
  await peer.configure({ 'api.gateway': JSON.parse(settings).api.gateway })
  await cluster.startFixed()
  const run = (command: string) => inTerminal(cluster.folder, [`export IPFS_CLUSTER_HOST=${peer.restUrl}`, command])

  const steps = blocksIn(page, 'console').flatMap(stepsIn)
  for (const { command, output } of steps) {
    const { code, stdout, stderr } = await run(command)
    expect(code, `${command}: ${stdout}${stderr}`).toBe(0)
    if (output !== '') expect(stdout, command).toBe(output)
  }

  const requests = new Set(steps.map(({ command }) => command).filter((command) => command.startsWith('curl ')))
  expect(requests.size).toBe(2)
  for (const request of requests) expect((await run(`${request} --head`)).stdout).toMatch(/^HTTP\/1.1 404/)
  expect(await peer.ctlOk('cat', 'blog/index.html')).toBe('<h1>Hello</h1>\n')

  await run('ipfs-cluster-ctl pin rm index.html')
  const cid = (await run('ipfs-cluster-ctl add -Q --cid-version 1 --name mine site/index.html')).stdout.trim()
  expect((await fetch(`http://127.0.0.1:${port}/ipfs/${cid}`)).status).toBe(404)
  expect((await run('curl -L "$(ipfs-cluster-ctl publish site/index.html)"')).stdout).toBe('<h1>Oops</h1>\n')
  expect(await peer.ctlOk('pin', 'ls', cid)).toContain('| mine |')
})
