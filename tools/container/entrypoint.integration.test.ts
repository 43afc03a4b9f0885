import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { needs } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'

const canMount = process.getuid?.() === 0 && spawnSync('unshare', ['--mount', 'setpriv', '--version']).status === 0

/** The entry script with an empty volume, and a fake program that prints its arguments. */
function container(program = 'echo "$*"') {
  const root = mkdtempSync(join(tmpdir(), 'container-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const volume = join(root, 'volume')
  mkdirSync(volume)
  cpSync(join(import.meta.dirname, 'entrypoint.sh'), join(root, 'entrypoint.sh'))
  for (const name of ['ipfs-cluster-service', 'ipfs-cluster-ctl'])
    writeFileSync(join(root, name), `#!/bin/sh\n${program}\n`)
  writeFileSync(join(root, 'passwd'), 'ipfs:x:1000:1000::/data/ipfs-cluster:/bin/sh\n')
  // The script switches to another user, who needs access whatever the umask is.
  for (const name of ['.', ...readdirSync(root)]) chmodSync(join(root, name), 0o755)
  const run = (line: string, env: Record<string, string> = {}, wrapper: readonly string[] = []) => {
    const [file = '', ...args] = [...wrapper, 'sh', 'entrypoint.sh', ...line.split(' ').filter(Boolean)]
    // The paths are relative, because that user may be unable to enter the parent directories.
    const all = { PATH: `.:${process.env.PATH}`, IPFS_CLUSTER_PATH: 'volume', ...env }
    const { status, stdout, stderr } = spawnSync(file, args, { cwd: root, env: all, encoding: 'utf8' })
    return { status, stderr, calls: stdout.split('\n').slice(0, -1) }
  }
  /** Runs `daemon` with the image's users, after the shell command `setup`. */
  const runInImage = (setup = 'true', as = '', line = 'daemon') =>
    run(line, {}, [
      'unshare',
      '--mount',
      'sh',
      '-ec',
      `mount --bind passwd /etc/passwd; ${setup}; exec ${as} "$@"`,
      'sh',
    ])
  return { volume, run, runInImage }
}

describe('the entry script', () => {
  const INIT = '--config volume init'

  it.each([
    ['', [INIT, 'daemon']],
    ['daemon --upgrade', [INIT, 'daemon --upgrade']],
    ['--loglevel debug daemon', [INIT, '--loglevel debug daemon']],
    ['-d -l=info daemon -j ADDRESS', [INIT, '-d -l=info daemon -j ADDRESS']],
    ['--bootstrap ADDRESS --stats', [INIT, 'daemon --bootstrap ADDRESS --stats']],
    ['--join TOKEN', ['daemon --join TOKEN']],
    ['daemon --join=TOKEN', ['daemon --join=TOKEN']],
    ['-c other daemon', ['--config other init', '-c other daemon']],
    ['--config=other daemon', ['--config other init', '--config=other daemon']],
    ['--version', ['--version']],
    ['daemon --help', ['daemon --help']],
    ['-f state cleanup', ['-f state cleanup']],
    ['-f state import pins.json', [INIT, '-f state import pins.json']],
    ['state import --help', ['state import --help']],
    ['-c daemon init', ['-c daemon init']],
    ['ipfs-cluster-ctl peers ls', ['peers ls']],
    ['ipfs-cluster-service daemon', [INIT, 'daemon']],
  ])('runs "%s"', (line, calls) => {
    expect(container().run(line)).toEqual({ status: 0, stderr: '', calls })
  })

  describe.each(['daemon', 'init', 'ipfs-cluster-service -f init', 'state import', 'sh ipfs-cluster-service'])(
    '"%s"',
    (line) => {
      it.each([
        [{ IPFS_CLUSTER_CONSENSUS: 'crdt' }, 'crdt'],
        [{ CLUSTER_CRDT_TRUSTEDPEERS: '*' }, 'crdt'],
        [{ CLUSTER_CRDT_BATCHING_MAXBATCHSIZE: '9', IPFS_CLUSTER_CONSENSUS: '' }, 'crdt'],
        [{ CLUSTER_CRDT_TRUSTEDPEERS: '*', IPFS_CLUSTER_CONSENSUS: 'raft' }, 'raft'],
        [{ CLUSTER_CRDT_TRUSTEDPEERS: '' }, ''],
      ])('gives init the consensus from %j', (env, mode) => {
        expect(container('echo "$IPFS_CLUSTER_CONSENSUS"').run(line, env).calls[0]).toBe(mode)
      })
    },
  )

  it('does not start the peer if init fails', () => {
    expect(container('echo "$*"; exit 2').run('daemon')).toMatchObject({ status: 2, calls: [INIT] })
  })

  it('keeps an existing service.json, which no variable of the image overrides', () => {
    const { volume, run } = container('echo "$*"; env | grep ^CLUSTER_ || true')
    writeFileSync(join(volume, 'service.json'), '{}')
    expect(run('daemon').calls).toEqual(['daemon'])
    expect(readFileSync(join(import.meta.dirname, '../../Dockerfile'), 'utf8')).not.toMatch(/\bCLUSTER_\w+=/)
  })
})

describe('a volume that belongs to root', needs('root, unshare and setpriv', canMount), () => {
  const PROGRAM = 'touch volume/written && echo "$(id -u):$(id -g) $HOME"'
  const AS_IPFS = '1000:1000 /data/ipfs-cluster'

  it('is taken over, and the peer runs unprivileged', () => {
    expect(container(PROGRAM).runInImage()).toEqual({ status: 0, stderr: '', calls: [AS_IPFS, AS_IPFS] })
  })

  it('is taken over if only service.json is unreadable', () => {
    const { volume, runInImage } = container(PROGRAM)
    chownSync(volume, 1000, 1000)
    writeFileSync(join(volume, 'service.json'), '{}', { mode: 0o600 })
    expect(runInImage().calls).toEqual([AS_IPFS])
    expect(statSync(join(volume, 'service.json')).uid).toBe(1000)
  })

  it('is taken over if only a file of the raft log belongs to root', () => {
    const { volume, runInImage } = container(PROGRAM)
    runInImage('mkdir volume/raft; chown -R 1000:1000 volume; touch volume/raft/log')
    expect(statSync(join(volume, 'raft/log')).uid).toBe(1000)
  })

  it('is not confused with the argument of `sh -c`', () => {
    const result = container(PROGRAM).runInImage('true', '', 'sh -c ./ipfs-cluster-ctl')
    expect(result).toEqual({ status: 0, stderr: '', calls: [AS_IPFS] })
  })

  it('may contain a read-only service.json', () => {
    const { volume, runInImage } = container(PROGRAM)
    writeFileSync(join(volume, 'service.json'), '{}')
    chmodSync(join(volume, 'service.json'), 0o644)
    const result = runInImage('mount --bind -o ro volume/service.json volume/service.json')
    expect(result).toMatchObject({ status: 0, calls: [AS_IPFS] })
  })

  it('is reported with the fix if the container starts unprivileged', () => {
    const result = container(PROGRAM).runInImage('true', 'setpriv --reuid 1234 --regid 1234 --clear-groups')
    expect(result).toEqual({ status: 6, stderr: expect.stringContaining('chown -R 1234'), calls: [] })
  })
})
