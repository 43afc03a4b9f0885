import type { Bandwidth } from '@cluster/interface'
import { type Metrics, type Stream, StreamMessageEvent } from '@libp2p/interface'

/** Time constant of the exponential moving average used for rates. */
const RATE_SECONDS = 10

interface Counter {
  total: number
  /** Bytes per second at time `at`. */
  rate: number
  at: number
}

const newCounter = (at: number): Counter => ({ total: 0, rate: 0, at })

function count(counter: Counter, bytes: number, now: number): void {
  counter.total += bytes
  counter.rate = decayed(counter, now) + bytes / RATE_SECONDS
  counter.at = now
}

const decayed = ({ rate, at }: Counter, now: number): number => rate * Math.exp((at - now) / 1000 / RATE_SECONDS)

export interface ByteCounter {
  received(bytes: number): void
  sent(bytes: number): void
}

/**
 * Counts the bytes received and sent per libp2p protocol. The constructor takes `monotonic`, a clock function that
 * returns milliseconds.
 */
export class BandwidthCounter {
  readonly #monotonic: () => number
  readonly #protocols = new Map<string, { in: Counter; out: Counter }>()

  constructor(monotonic: () => number) {
    this.#monotonic = monotonic
  }

  byProtocol(): ReadonlyMap<string, Bandwidth> {
    const now = this.#monotonic()
    return new Map(
      [...this.#protocols].map(([protocol, counters]) => [
        protocol,
        {
          totalIn: BigInt(counters.in.total),
          totalOut: BigInt(counters.out.total),
          rateIn: decayed(counters.in, now),
          rateOut: decayed(counters.out, now),
        },
      ]),
    )
  }

  /** Returns the `metrics` option for `createLibp2p`. It only counts stream bytes; all other metrics are no-ops. */
  metrics(): Metrics {
    const noopMetric = { update: noop, increment: noop, decrement: noop, reset: noop, observe: noop, timer: () => noop }
    const register = () => noopMetric
    return {
      trackMultiaddrConnection: noop,
      trackProtocolStream: (stream) => this.#track(stream),
      registerMetric: register,
      registerMetricGroup: register,
      registerCounter: register,
      registerCounterGroup: register,
      registerHistogram: register,
      registerHistogramGroup: register,
      registerSummary: register,
      registerSummaryGroup: register,
      traceFunction: <F>(_name: string, traced: F): F => traced,
      createTrace: noop,
    }
  }

  counterOf(protocol: string): ByteCounter {
    const counters = this.#protocols.getOrInsertComputed(protocol, () => ({ in: newCounter(0), out: newCounter(0) }))
    return {
      received: (bytes) => count(counters.in, bytes, this.#monotonic()),
      sent: (bytes) => count(counters.out, bytes, this.#monotonic()),
    }
  }

  #track(stream: Stream): void {
    const { received, sent } = this.counterOf(stream.protocol)
    // Count incoming bytes by wrapping `dispatchEvent` rather than by adding a listener. libp2p starts reading a stream
    // when its first listener is added, so the protocol handler would miss the bytes that arrive before it adds its own
    // listener.
    const dispatch = stream.dispatchEvent.bind(stream)
    stream.dispatchEvent = (event) => {
      if (event instanceof StreamMessageEvent) received(event.data.byteLength)
      return dispatch(event)
    }
    const send = stream.send.bind(stream)
    stream.send = (data) => {
      sent(data.byteLength)
      return send(data)
    }
  }
}

const noop = (): void => {}
