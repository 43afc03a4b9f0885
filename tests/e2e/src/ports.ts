export { freePorts } from '@cluster/testkit'
