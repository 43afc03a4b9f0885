import type { ConfChange, Entry, Message, RaftCoreConfig } from '../../src/core/types.ts'
import { blank, bootstrapped, Cluster, texts, voters } from './cluster.ts'

const separator = '----'

/** Runs a script's commands and returns the script with their actual output. */
export function runScript(script: string): string {
  const scenario = new Scenario()
  const blocks = script.trimEnd().split(/\n\n+/)
  return `${blocks.map((block) => runBlock(scenario, block)).join('\n\n')}\n`
}

function runBlock(scenario: Scenario, block: string): string {
  const lines = block.split('\n')
  const end = lines.indexOf(separator)
  const input = end < 0 ? lines : lines.slice(0, end)
  const commands = input.filter((line) => !line.startsWith('#'))
  if (commands.length === 0) return block
  const output = commands.flatMap((line) => scenario.run(line))
  return [...input, separator, ...(output.length > 0 ? output : ['(nothing)'])].join('\n')
}

type Command = (words: readonly string[], options: ReadonlyMap<string, number>) => void

/** The cluster that a script runs against, and its collected output. */
class Scenario {
  #cluster = new Cluster([])
  #config: Partial<RaftCoreConfig> = {}
  #printed = new Map<string, number>()
  #lines: string[] = []

  readonly #commands: Record<string, Command> = {
    cluster: (ids, options) => {
      this.#config = configOf(options)
      this.#cluster = new Cluster(ids, this.#config)
    },
    start: ([id = '']) => void this.#cluster.start(id, blank),
    bootstrap: ([id = '', ...others]) => void this.#cluster.start(id, bootstrapped(voters(id, ...others))),
    stop: ([id = '']) => this.#cluster.stop(id),
    restart: ([id = '']) => {
      this.#cluster.restart(id)
      this.#printed.delete(id)
    },
    tick: ([id = '', times = '1']) => this.#cluster.tick(id, Number(times)),
    run: ([ticks = '1']) => this.#cluster.run(Number(ticks)),
    /** Standard setup, without output: elects `id` and lets the cluster settle. */
    lead: ([id = '']) => {
      this.#cluster.elect(id)
      this.#cluster.run(4)
      this.#print()
      this.#lines = []
    },
    elect: ([id = '']) => this.#cluster.elect(id),
    propose: ([id = '', ...data]) => this.#cluster.propose(id, ...data),
    read: ([id = '', context = '1']) => this.#cluster.step(id, { type: 'read', context: Number(context) }),
    change: ([id = '', type = '', server = '']) => {
      this.#cluster.step(id, { type: 'conf-change', context: 1, change: changeOf(type, server) })
    },
    transfer: ([id = '', to]) => this.#cluster.step(id, { type: 'transfer', context: 1, to }),
    disconnect: ([id = '', peer = '']) => this.#cluster.step(id, { type: 'disconnected', peer }),
    cut: (links) => {
      for (const link of links) {
        const [from = '', to] = link.split('>')
        if (to === undefined) this.#cluster.cut(from)
        else this.#cluster.cutLink(from, to)
      }
    },
    heal: () => this.#cluster.heal(),
    hold: ([id = '']) => {
      this.#cluster.at(id).syncs = false
    },
    sync: ([id = '']) => {
      this.#cluster.at(id).syncs = true
      this.#cluster.sync(id)
    },
    compact: ([id = '', index = '0'], options) => {
      this.#cluster.at(id).compact(Number(index), options.get('keep') ?? 0)
      this.#cluster.step(id, { type: 'unreachable', to: '', id: 0 })
    },
    deliver: ([times = '1']) => {
      for (let i = 0; i < Number(times); i++) this.#deliver()
    },
    settle: () => {
      while (this.#cluster.network.length > 0 || this.#cluster.announce()) this.#deliver()
    },
    'settle-quietly': () => this.#cluster.settle(),
    drop: () => {
      this.#cluster.network = []
    },
    status: (ids) => {
      for (const id of ids.length > 0 ? ids : this.#cluster.servers.keys()) this.#lines.push(this.#status(id))
    },
    log: (ids) => {
      for (const id of ids.length > 0 ? ids : this.#cluster.servers.keys()) {
        this.#lines.push(`${id} has ${this.#cluster.at(id).disk.log.map(describeEntry).join(' ')}`)
      }
    },
    applied: (ids) => {
      for (const id of ids.length > 0 ? ids : this.#cluster.servers.keys()) {
        this.#lines.push(`${id} applied ${texts(this.#cluster.at(id).applied).join(' ') || 'nothing'}`)
      }
    },
  }

  run(line: string): readonly string[] {
    const [name = '', ...words] = line.split(' ')
    const command = this.#commands[name]
    if (command === undefined) throw new Error(`unknown script command "${name}": ${line}`)
    const options = new Map<string, number>()
    for (const word of words) {
      const [key = '', value] = word.split('=')
      if (value !== undefined) options.set(key, Number(value))
    }
    command(
      words.filter((word) => !word.includes('=')),
      options,
    )
    this.#print()
    return this.#lines.splice(0)
  }

  #deliver(): void {
    const message = this.#cluster.network[0]
    if (message === undefined) return
    this.#print()
    this.#lines.push(describe(message))
    this.#cluster.deliver()
    this.#print()
  }

  /** Prints the servers' outputs since the last call. */
  #print(): void {
    for (const [id, server] of this.#cluster.servers) {
      for (const output of server.outputs.slice(this.#printed.get(id) ?? 0)) {
        for (const { text, data } of output.trace) this.#lines.push(`  ${id} ${text}${fields(data)}`)
        for (const { first, last } of output.proposed) this.#lines.push(`  ${id} proposed ${first}..${last}`)
        for (const { code, leader } of output.refused) this.#lines.push(`  ${id} refused ${code}${fields({ leader })}`)
        for (const { context, index } of output.reads) this.#lines.push(`  ${id} read ${context} at ${index}`)
        const [first] = output.committed
        const last = output.committed.at(-1)
        if (first !== undefined && last !== undefined) {
          this.#lines.push(`  ${id} commits ${first === last ? first.index : `${first.index}..${last.index}`}`)
        }
      }
      this.#printed.set(id, server.outputs.length)
    }
  }

  #status(id: string): string {
    const { role, term, leader, lastIndex, commit, configuration } = this.#cluster.at(id).status
    const servers = configuration.servers.map((server) => (server.suffrage === 'voter' ? server.id : `(${server.id})`))
    return `${id} ${role}${fields({ term, leader, last: lastIndex, commit })} members=${servers.join(',')}`
  }
}

function fields(data: Readonly<Record<string, unknown>>): string {
  return Object.entries(data)
    .filter(([, value]) => value !== undefined && value !== '')
    .map(
      ([name, value]) =>
        ` ${name}=${String(value)
          .replaceAll(':voter', '')
          .replaceAll(':non-voter', '(n)')
          .replaceAll(' ', name === 'servers' ? ',' : '-')}`,
    )
    .join('')
}

function describeEntry({ index, term }: Entry): string {
  return `${index}/${term}`
}

function describe(message: Message): string {
  const { type, from, to, term } = message
  const head = `${from}>${to} ${type} term=${term}`
  switch (message.type) {
    case 'append': {
      const { prevIndex, prevTerm, entries, commit } = message
      return `${head} prev=${prevIndex}/${prevTerm} [${entries.map(describeEntry).join(' ')}] commit=${commit}`
    }
    case 'append-response':
      return `${head} ${message.success ? 'ok' : 'no'} last=${message.lastIndex}`
    case 'vote':
    case 'pre-vote':
      return `${head} last=${message.lastIndex}/${message.lastTerm}${message.leadershipTransfer ? ' transfer' : ''}`
    case 'vote-response':
    case 'pre-vote-response':
      return `${head} ${message.granted ? 'granted' : 'refused'}`
    case 'snapshot':
      return `${head} upto=${message.meta.index}/${message.meta.term}`
    case 'snapshot-response':
      return `${head} ${message.success ? 'ok' : 'no'} index=${message.index}`
    default:
      return head
  }
}

function changeOf(type: string, id: string): ConfChange {
  switch (type) {
    case 'add-non-voter':
    case 'add-voter':
    case 'demote':
    case 'remove':
      return { type, id }
    default:
      throw new Error(`no change "${type}"`)
  }
}

function configOf(options: ReadonlyMap<string, number>): Partial<RaftCoreConfig> {
  const names: Record<string, keyof Omit<RaftCoreConfig, 'id' | 'random'>> = {
    'append-entries': 'appendEntriesMax',
    inflight: 'inflightMax',
    'tail-entries': 'tailEntriesMax',
  }
  const config: Partial<Record<keyof Omit<RaftCoreConfig, 'id' | 'random'>, number>> = {}
  for (const [option, value] of options) {
    const name = names[option]
    if (name === undefined) throw new Error(`no option "${option}"`)
    config[name] = value
  }
  return config
}
