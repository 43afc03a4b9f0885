export { type ConnectorSuiteOptions, type ConnectorWorld, connectorSuite } from './connector-suite.ts'
export { node, rawBlock, releasing, stream, type Tree, tree } from './content.ts'
