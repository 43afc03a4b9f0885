export { bytesOf, type EmbeddedConfig, embeddedConfig } from './config.ts'
export { EmbeddedConnector, type EmbeddedConnectorOptions } from './connector.ts'
