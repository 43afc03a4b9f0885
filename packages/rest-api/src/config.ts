export { httpApiSection, initialCors, listenAddresses } from './http/config.ts'
export { httpTimes } from './http/http-times.ts'
export { hashPassword, isPasswordHash } from './http/password-hash.ts'
export { ipfsProxySection } from './proxy/config.ts'
