const { appendFileSync } = require('node:fs')
const { join } = require('node:path')
const { constants, PerformanceObserver } = require('node:perf_hooks')

// Preloaded into a peer. Appends one byte to `$BENCH_COUNTERS/PID.gc` for each of V8's full garbage collections. It is
// not TypeScript, since Node's type stripping would add to the peer's memory.
const file = join(process.env.BENCH_COUNTERS ?? '.', `${process.pid}.gc`)
new PerformanceObserver((list) => {
  for (const { detail } of list.getEntries())
    if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) appendFileSync(file, '.')
}).observe({ type: 'gc' })
