import { ClusterError } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { formatTime, Levels, LineLogger, lineFormat, parseLevels } from '../src/logging.ts'

function logged(levels: string, format: 'plain' | 'color' | 'json' = 'plain') {
  const lines: string[] = []
  const clock = { now: () => Date.UTC(2026, 10, 24, 6, 24, 39, 363) }
  const logger = new LineLogger({
    levels: new Levels(parseLevels(levels)),
    format,
    clock,
    write: (line) => lines.push(line),
  })
  return { logger, lines }
}

describe('levels', () => {
  it('change for all loggers at runtime, and not at all if one is invalid', () => {
    const { logger, lines } = logged('info')
    const tracker = logger.child('pintracker')
    tracker.debug('one')
    logger.levels.change('pintracker:debug')
    tracker.debug('two')
    expect(logger.levels.text).toMatch(/^info,.*,pintracker:debug$/)
    expect(() => logger.levels.change('pintracker:error,all:loud')).toThrow('"all:loud"')
    tracker.debug('three')
    logger.levels.change('error')
    logger.warn('four')
    tracker.debug('five')
    expect(lines.map((line) => line.split('\t')[3]?.trim())).toEqual(['two', 'three', 'five'])
  })
})

describe('a log line', () => {
  it('has tab-separated time, level, facility and message, and fields as JSON', () => {
    const { logger, lines } = logged('')
    logger.info('started')
    logger.child('raft').warn('slow', { ms: 5, bytes: 7n, err: new ClusterError('STOPPED', {}) })
    const time = formatTime(Date.UTC(2026, 10, 24, 6, 24, 39, 363))
    expect(lines).toEqual([
      `${time}\tINFO\tservice\tstarted\n`,
      `${time}\tWARN\traft\tslow\t{"ms":5,"bytes":"7","err":"the peer is shutting down"}\n`,
    ])
  })

  it('has a message for every error', () => {
    const { logger, lines } = logged('')
    logger.info('away', { err: new AggregateError([new Error('refused')]) })
    expect(lines[0]).toContain('{"err":"refused"}')
  })

  it('is JSON on request', () => {
    const { logger, lines } = logged('', 'json')
    logger.child('cluster').error('no', { a: 1 })
    expect(JSON.parse(lines[0] ?? '')).toMatchObject({ level: 'error', logger: 'cluster', msg: 'no', a: 1 })
  })

  it('has a colored level on a terminal', () => {
    const { logger, lines } = logged('', 'color')
    logger.info('x')
    expect(lines[0]).toContain('\t\u001b[34mINFO\u001b[0m\t')
    expect(lineFormat({}, true)).toBe('color')
    expect(lineFormat({}, false)).toBe('plain')
    expect(lineFormat({ GOLOG_LOG_FMT: 'nocolor' }, true)).toBe('plain')
    expect(lineFormat({ IPFS_LOGGING_FMT: 'json' }, true)).toBe('json')
    expect(lineFormat({ GOLOG_LOG_FMT: '', IPFS_LOGGING_FMT: 'json' }, true)).toBe('json')
    expect(lineFormat({ GOLOG_LOG_FMT: '' }, true)).toBe('color')
  })

  it('uses the local time zone, with Z for UTC', () => {
    expect(formatTime(Date.UTC(2026, 0, 2, 3, 4, 5, 6))).toMatch(/^2026-01-0[1-3]T\d\d:\d\d:05\.006(Z|[+-]\d{4})$/)
  })
})

describe('levels', () => {
  it('are info by default, quiet for libraries', () => {
    const { logger, lines } = logged('')
    logger.debug('x')
    logger.child('libp2p').warn('x')
    logger.child('libp2p').error('x')
    expect(lines).toHaveLength(1)
  })

  it('can be set overall and per facility, and the last one wins', () => {
    const { logger, lines } = logged('error,cluster:warn,cluster:debug')
    logger.warn('x')
    logger.child('cluster').debug('x')
    expect(lines).toHaveLength(1)
    expect(logger.child('cluster').debugEnabled()).toBe(true)
    expect(logger.debugEnabled()).toBe(false)
  })

  it('accept critical and notice, case-insensitively', () => {
    expect(parseLevels('CRITICAL').overall).toBe('error')
    expect(parseLevels('notice').overall).toBe('info')
  })

  it.each(['a:b:c', 'loud', 'cluster:loud'])('reject %s', (text) => {
    expect(() => parseLevels(text)).toThrow(`"${text}"`)
  })
})

it.each(['plain', 'json'] as const)('control and bidirectional characters are escaped in the %s format', (format) => {
  const { logger, lines } = logged('info', format)
  const name = 'invoice\u202egpj\u009b\u200f\u001b.exe'
  logger.info(`pinned ${name}`, { name })
  expect(lines[0]?.split('invoice\\u202egpj\\u009b\\u200f\\u001b.exe')).toHaveLength(3)
})

it('a line that mentions a peer by ID also has its name', () => {
  const id = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
  const { logger, lines } = logged('info', 'json')
  const raft = logger.child('raft')
  logger.namePeers(() => [{ id, peername: 'garage', isRemoved: false }])
  raft.info('new leader', { leader: id })
  raft.warn(`${id}: connection refused`)
  raft.error('failed', { err: new Error(`no reply from ${id}`) })
  raft.info(`listening on: /ip4/127.0.0.1/tcp/1/p2p/${id}`)
  raft.info('a stranger', { peer: id.replace('ZH', 'ZZ') })
  const named = ['garage (…A1ZHjN)']
  expect(lines.map((line) => JSON.parse(line).peernames)).toEqual([named, named, named, undefined, undefined])
})
