/** A setting that is valid but probably a mistake, and how to fix it. */
export interface ConfigWarning {
  text: string
  fix: string
}
