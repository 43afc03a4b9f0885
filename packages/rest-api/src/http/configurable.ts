import type { RestApiConfig } from './config.ts'
import type { HttpService } from './http-service.ts'

/** An API whose users, headers, CORS settings and certificate can be changed at run time. */
export interface ApiServer extends HttpService {
  /**
   * Applies `config` to future requests. Listener settings are ignored. Returns true if the certificate changed. Throws
   * CONFIG_INVALID, and changes nothing, if the certificate cannot be read.
   */
  configure(config: RestApiConfig): Promise<boolean>
}

export const configurable = (
  config: RestApiConfig,
  create: (now: () => RestApiConfig, onChange: (listener: () => void) => void) => HttpService,
): ApiServer => {
  let current = config
  let changed = () => {}
  const service = create(
    () => current,
    (listener) => {
      changed = listener
    },
  )
  return Object.assign(service, {
    configure: async (next: RestApiConfig) => {
      const isRenewed = await service.renewTls({ cert: next.ssl_cert_file, key: next.ssl_key_file })
      current = next
      changed()
      return isRenewed
    },
  })
}
