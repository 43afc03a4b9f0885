export {
  /** @deprecated Import it from `@cluster/interface/csv`. */
  usageCsv,
} from '@cluster/interface/csv'
