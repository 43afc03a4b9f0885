export { type ConnectorSuiteOptions, type ConnectorWorld, connectorSuite } from './connector-suite.ts'
export { node, rawBlock, stream, type Tree, tree } from './content.ts'
