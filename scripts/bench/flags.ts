/** Command-line flags of a benchmark. */
import { type ParseArgsOptionsConfig, parseArgs } from 'node:util'

type Value = number | boolean | string | undefined
type Flags<T> = {
  [K in keyof T]: T[K] extends number
    ? number
    : T[K] extends boolean
      ? boolean
      : string | Exclude<T[K], string>
}

/** A flag has the type of its default; an undefined default means a string. */
export function flagsOf<const T extends Readonly<Record<string, Value>>>(defaults: T): Flags<T> {
  const all = Object.entries(defaults)
  const options: ParseArgsOptionsConfig = {}
  for (const [name, value] of all) options[name] = { type: typeof value === 'boolean' ? 'boolean' : 'string' }
  const { values } = parseArgs({ options })
  const entries = all.map(([name, value]) => {
    const input = values[name] ?? value
    return [name, typeof value === 'number' ? Number(input) : input]
  })
  return Object.fromEntries(entries)
}
