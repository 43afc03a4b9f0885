import type { RestApiConfig } from './config.ts'
import type { HttpService } from './http-service.ts'

type TlsConfig = Pick<RestApiConfig, 'ssl_cert_file' | 'ssl_key_file'>

/** An API whose users, headers, CORS settings and certificate can be changed at run time. */
export interface ApiServer<Config extends TlsConfig = RestApiConfig> extends HttpService {
  /**
   * Applies `config` to future requests. Listener settings are ignored. Returns true if the certificate changed. Throws
   * CONFIG_INVALID, and changes nothing, if the certificate cannot be read.
   */
  configure(config: Config): Promise<boolean>
}

export const configurable = <Config extends TlsConfig>(
  config: Config,
  create: (now: () => Config, onChange: (listener: () => void) => void) => HttpService,
): ApiServer<Config> => {
  let current = config
  let changed = () => {}
  const service = create(
    () => current,
    (listener) => {
      changed = listener
    },
  )
  return Object.assign(service, {
    configure: async (next: Config) => {
      const isRenewed = await service.renewTls({ cert: next.ssl_cert_file, key: next.ssl_key_file })
      current = next
      changed()
      return isRenewed
    },
  })
}
