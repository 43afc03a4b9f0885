import { readFileSync } from 'node:fs'

export interface Vector {
  name: string
  layer: string
  hex: string
  value: Record<string, { hex: string; peer?: string }>
}

/** Returns the recorded traffic of Go peers for one protocol layer. */
export const vectors = (file: string, layer: string): Vector[] => {
  const all: Vector[] = JSON.parse(readFileSync(new URL(`golden/${file}.json`, import.meta.url), 'utf8'))
  return all.filter((vector) => vector.layer === layer)
}
