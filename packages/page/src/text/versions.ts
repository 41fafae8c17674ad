/** Filter that hides earlier versions and the network's own settings from the file list. */
import { COPIES_NAME } from '@cairn/core'

/** `photos` of `photos@7` and of `photos@2026-01-31T120000`; undefined for a title of anything else. */
export function nameOfPast(title: string): string | undefined {
  return /^(.+)@(?:\d+|\d{4}-\d\d-\d\dT\d{6})$/s.exec(title)?.[1]
}

/** The rows of the file list. */
export function ownFiles<T extends { name: string; ref: unknown }>(all: readonly T[]): T[] {
  const living = new Set(all.flatMap(({ name, ref }) => (ref === undefined ? [] : [name])))
  return all.filter(({ name, ref }) =>
    ref === undefined ? !living.has(nameOfPast(name) ?? '') : name !== COPIES_NAME
  )
}

interface Row {
  name: string
  root: unknown
  ref: unknown
  bytes: number | undefined
  putMs: number | undefined
}

/** A run that finds no change adds no state, but renews the time of the name's last put. */
export function backupsIn(all: readonly Row[]) {
  const states = new Map<string, Row[]>()
  for (const row of all) {
    const [, name] = /^(.+)@\d{4}-\d\d-\d\dT\d{6}$/s.exec(row.name) ?? []
    if (name !== undefined && row.ref === undefined) states.get(name)?.push(row) ?? states.set(name, [row])
  }
  return [...states].map(([name, rows]) => {
    const latest = rows.reduce((a, b) => (b.name > a.name ? b : a))
    const current = all.find((row) => row.ref && row.name === name && `${row.root}` === `${latest.root}`)
    const successMs = Math.max(latest.putMs ?? 0, current?.putMs ?? 0)
    return { name, states: rows.length, bytes: latest.bytes ?? 0, successMs }
  })
}
