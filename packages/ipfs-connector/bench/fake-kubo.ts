import { FakeKubo } from '@cluster/testkit'

/** Runs a fake Kubo in its own process, so that its CPU time is not attributed to the connector. */
const fake = await FakeKubo.start({ everythingExists: true })
process.send?.(fake.api)
