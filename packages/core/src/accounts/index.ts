export { AccountService } from './service.ts'
