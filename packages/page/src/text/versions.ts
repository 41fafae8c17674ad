/** Filter that hides earlier versions and the network's own settings from the file list. */
import { COPIES_NAME } from '@cairn/core'

/** `photos` of `photos@7` and of `photos@2026-01-31T120000`; undefined for a title of anything else. */
export function nameOfPast(title: string): string | undefined {
  return /^(.+)@(?:\d+|\d{4}-\d\d-\d\dT\d{6})$/s.exec(title)?.[1]
}

/** What the list shows. */
export function ownFiles<T extends { name: string; ref: unknown }>(all: readonly T[]): T[] {
  const living = new Set(all.flatMap(({ name, ref }) => (ref === undefined ? [] : [name])))
  return all.filter(({ name, ref }) =>
    ref === undefined ? !living.has(nameOfPast(name) ?? '') : name !== COPIES_NAME
  )
}
