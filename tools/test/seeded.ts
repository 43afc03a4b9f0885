import fc from 'fast-check'

/** Use a fixed seed for property tests, so that failures are reproducible. */
fc.configureGlobal({ seed: 1 })
