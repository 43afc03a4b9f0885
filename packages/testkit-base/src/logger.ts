type LogFields = Readonly<Record<string, unknown>>

export interface LogLine {
  level: 'debug' | 'info' | 'warn' | 'error'
  component: string
  text: string
  fields: LogFields
}

/** A `Logger` that keeps its lines in memory. */
export class MemoryLogger {
  readonly lines: LogLine[]
  readonly component: string
  readonly levels = { text: 'debug', change: () => {} }

  constructor(lines: LogLine[] = [], component = '') {
    this.lines = lines
    this.component = component
  }

  child(component: string): MemoryLogger {
    return new MemoryLogger(this.lines, component)
  }

  debugEnabled(): boolean {
    return true
  }

  debug(text: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'debug', component: this.component, text, fields })
  }

  info(text: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'info', component: this.component, text, fields })
  }

  warn(text: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'warn', component: this.component, text, fields })
  }

  error(text: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'error', component: this.component, text, fields })
  }
}
