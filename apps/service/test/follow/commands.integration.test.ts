import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { main } from '../../src/follow/program.ts'
import { temporaryFolder } from '../folder.ts'

const SOURCE = 'http://127.0.0.1:1/template.json'

/** Runs the program in this process, on an empty directory. */
function program() {
  const root = temporaryFolder()
  const follow = async (line: string) => {
    const spies = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, 'write').mockReturnValue(true))
    const onExit = process.listeners('exit')
    try {
      const code = await main(['--config', root, ...line.split(' ').filter(Boolean)])
      const [stdout, stderr] = spies.map(({ mock }) => mock.calls.map(([text]) => text).join(''))
      return { code, stdout, stderr }
    } finally {
      for (const spy of spies) spy.mockRestore()
      // Each command adds a listener, since it expects a process of its own.
      for (const listener of process.listeners('exit')) if (!onExit.includes(listener)) process.off('exit', listener)
    }
  }
  const saved = (name: string) => JSON.parse(readFileSync(join(root, name, 'service.json'), 'utf8'))
  return { root, follow, saved }
}

describe('ipfs-cluster-follow', () => {
  it("init writes Go's files and prints Go's text, once", async () => {
    const { root, follow, saved } = program()
    expect(await follow(`x init ${SOURCE}`)).toEqual({
      code: 0,
      stderr: '',
      stdout: `Identity written to ${root}/x/identity.json.
Configuration written to ${root}/x/service.json.
Cluster "x" follower peer initialized.

You can now use "ipfs-cluster-follow x run" to start a follower peer for this cluster.
(Remember to start your IPFS daemon before)
`,
    })
    expect(readdirSync(join(root, 'x'))).toEqual(['identity.json', 'service.json'])
    expect(await follow(`x init ${SOURCE}?2`)).toMatchObject({ code: 1, stderr: expect.stringContaining('exists') })
    expect(saved('x')).toEqual({ source: SOURCE })
  })

  it('lists the followers, also those named like a command', async () => {
    const { follow } = program()
    expect((await follow('')).stdout).toContain('No clusters configured yet!')
    for (const name of ['list', 'x']) await follow(`${name} init ${SOURCE}`)
    expect((await follow('')).stdout).toContain('ipfs-cluster-follow "list"\nipfs-cluster-follow "x"\n')
  })

  it.each([
    ['example.org', 'http://127.0.0.1:8080/ipns/example.org'],
    ['example.org --gateway https://gateway.example/', 'https://gateway.example/ipns/example.org'],
  ])('init %s saves a URL with a scheme', async (args, source) => {
    const { follow, saved } = program()
    await follow(`x init ${args}`)
    expect(saved('x')).toEqual({ source })
  })

  it('saves the embedded node and its limit, and run changes them', async () => {
    const { follow, saved } = program()
    await follow(`x init ${SOURCE} --ipfs embedded --storage-max 1GB`)
    expect(saved('x').ipfs_connector).toEqual({ embedded: { storage_max: '1GB' } })
    const { code, stderr } = await follow(`x run --init ${SOURCE} --storage-max 2GB`)
    expect([code, stderr]).toEqual([8, expect.stringContaining('could not fetch configuration')])
    expect(saved('x')).toEqual({ source: SOURCE, ipfs_connector: { embedded: { storage_max: '2GB' } } })
  })

  it('info and list work before the first run, without the template', async () => {
    const { root, follow } = program()
    await follow(`x init ${SOURCE} --ipfs embedded`)
    expect((await follow('x')).stdout).toContain(
      `failed retrieving configuration source (${SOURCE})\nCluster Peer online: false\nIPFS peer online: false\n`,
    )
    expect(await follow('x list')).toEqual({ code: 0, stdout: '', stderr: '' })
    expect(existsSync(join(root, 'x/crdt'))).toBe(false)
  })

  it.each([
    ['x', 1, 'has not been initialized'],
    ['x run', 1, 'has not been initialized'],
    ['x doctor', 1, 'has not been initialized'],
    ['x -l debug list', 1, 'has not been initialized'],
    ['x init', 1, 'configuration URL not provided'],
    ['x lst', 2, 'did you mean "list"'],
    [`run --init ${SOURCE}`, 2, 'use ipfs-cluster-follow <clusterName> run'],
    [`x run ${SOURCE}`, 2, 'use --init URL'],
    [`../x init ${SOURCE}`, 2, "cannot be a folder's name"],
    ['x init ./service.json', 2, 'neither an HTTP URL nor a DNSLink name'],
    ['x init ipns://example.org', 2, 'neither an HTTP URL nor a DNSLink name'],
    ['x init example.org --ipfs embedded', 2, 'cannot resolve the DNSLink name'],
    [`x init ${SOURCE} --storage-max 1GB`, 2, 'only limits the embedded node'],
    [`x init ${SOURCE} --ipfs embedded --storage-max lots`, 2, 'is not a size'],
    ['--config', 2, 'flag needs an argument'],
    ['--version', 0, 'ipfs-cluster-follow version'],
    ['x --help', 0, '<clusterName> [subcommand]'],
    ['x run --help', 0, 'ipfs-cluster-follow <clusterName> run [command options]'],
    ['help init', 0, '<template_URL>'],
    ['completion bash', 0, "commands='info init run list doctor completion help'"],
  ])('%s exits with %i, says "%s" and writes nothing', async (line, code, text) => {
    const { root, follow } = program()
    const result = await follow(line)
    expect([result.code, `${result.stdout}${result.stderr}`]).toEqual([code, expect.stringContaining(text)])
    expect(readdirSync(root)).toEqual([])
  })
})
