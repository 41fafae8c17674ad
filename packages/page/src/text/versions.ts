/** Sorts names and pins into files, buckets and backups, and hides earlier states and internal names. */
import { backupReportOf, COPIES_NAME, counted, facetsOf } from '@cairn/core'
import type { Section } from './route.ts'

/** `photos` of `photos@7` and of `photos@2026-01-31T120000`; undefined for a title of anything else. */
export function nameOfState(title: string): string | undefined {
  return /^(.+)@(?:\d+|\d{4}-\d\d-\d\dT\d{6})$/s.exec(title)?.[1]
}

/** The rows of the file list. */
export function visibleRows<T extends { name: string; ref: unknown }>(all: readonly T[]): T[] {
  const existing = new Set(all.flatMap(({ name, ref }) => (ref === undefined ? [] : [name])))
  return all.filter(({ name, ref }) =>
    ref === undefined ? !existing.has(nameOfState(name) ?? '') : name !== COPIES_NAME
  )
}

interface Row {
  name: string
  root: unknown
  ref: Parameters<typeof backupReportOf>[0] | undefined
  bytes: number | undefined
  putMs: number | undefined
}

const BACKUP_STATE = /^(.+)@\d{4}-\d\d-\d\dT\d{6}$/s

/** @param backups the names that have states of a backup. The oldest backups have no report. */
export function sectionOf({ name, ref }: Pick<Row, 'name' | 'ref'>, backups: ReadonlySet<string>): Section {
  if (ref === undefined) return BACKUP_STATE.test(name) ? 'Backups' : 'Files'
  const { hasBackupReport, createdMs } = facetsOf(ref.metadata)
  if (hasBackupReport || backups.has(name)) return 'Backups'
  return createdMs === undefined ? 'Files' : 'Buckets'
}

/** A run that finds no change adds no state, but renews the time of the name's last put. */
export function backupsIn(all: readonly Row[]) {
  const states = new Map<string, Row[]>()
  for (const row of all) {
    const [, name] = BACKUP_STATE.exec(row.name) ?? []
    if (name !== undefined && row.ref === undefined) states.get(name)?.push(row) ?? states.set(name, [row])
  }
  return [...states].map(([name, rows]) => {
    const named = all.find((row) => row.ref && row.name === name)
    const ofName = rows.filter(({ root }) => `${root}` === `${named?.root}`)
    // The name decides first, because a state made with a wrong clock may have the latest title.
    const latest = (ofName.length > 0 ? ofName : rows).reduce((a, b) => (b.name > a.name ? b : a))
    const current = ofName.length > 0 ? named : undefined
    const { unread = 0, hidden = 0 } = (current?.ref && backupReportOf(current.ref)) ?? {}
    const successMs = Math.max(latest.putMs ?? 0, current?.putMs ?? 0)
    return { name, states: rows.length, bytes: latest.bytes ?? 0, successMs, unread, hidden }
  })
}

export const unreadText = (unread: number): string =>
  `${counted(unread, 'entry', 'entries')} could not be read`
