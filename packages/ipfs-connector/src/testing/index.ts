export {
  type ConnectorSuiteOptions,
  type ConnectorWorld,
  connectorSuite,
  node,
  rawBlock,
  stream,
  type Tree,
  tree,
} from '@cluster/connector-kit/testing'
