/**
 * The record of a backup in the metadata of its name: its settings, what the last run left out, and which
 * states are incomplete. It is committed with the root, so every machine finds it. The part with file names
 * is encrypted if the backup is. The format is in docs/internals/on-disk-format.md.
 */
import { sealLabel } from '@cairn/blocks'
import type { Client, Ref } from '@cairn/client'
import { BACKUP_RECORD, openBackupRecord } from '@cairn/client/internal'
import { BACKUP_REPORT, BACKUP_SETTINGS, backupReportOf, encodeBackupReport, METADATA_MAX } from '@cairn/core'
import type { Skipped } from '../api/results.ts'
import type { BackupRun, BackupSettings } from '../policy/settings.ts'

type Metadata = Ref['metadata']
type Root = NonNullable<Ref['root']>

const INCOMPLETE = 'backup.incomplete'
/** The length limit of a metadata value. */
const VALUE_CHARS_MAX = 512
/** Metadata keys left free for the marks that nodes add. */
const FREE_KEYS = 2
/** An incomplete state is listed by the last 33 bits of its CID, so that 64 states fit a value. */
const SUFFIX_CHARS = 7
const INCOMPLETE_MAX = 64

export interface BackupRecord extends Pick<BackupRun, 'mounts' | 'hasLastVersions' | 'interval'> {
  settings: BackupSettings
  /** The first paths that the last run left out. */
  paths?: Record<keyof Skipped, string[]> | undefined
  /** The absolute paths of the last run. Version 0.3.0 recorded them only if there were several. */
  sources?: string[] | undefined
  /** True if there is a record, but it needs another encryption key or a newer version. */
  isUnreadable?: boolean
}

/** The newest record of the name that any online node has, which needs no quorum. */
export async function backupRef(client: Client, name: string, signal: AbortSignal): Promise<Ref | undefined> {
  const [refs, owners] = await Promise.all([client.refs.list({ name, signal }), client.refs.owners(signal)])
  // As in other commands, an encrypted name comes before a plain one, and then the order of the owners.
  const rank = (ref: Ref) => (ref.hiddenAs === undefined ? owners.indexOf(ref.owner) : -1)
  return refs.toSorted((a, b) => rank(a) - rank(b))[0]
}

export async function readBackupRecord(
  metadata: Metadata | undefined,
  secret: Uint8Array | undefined
): Promise<BackupRecord> {
  const fields = await openBackupRecord<BackupRecord>(metadata, secret)
  if (fields === undefined) return { settings: {}, isUnreadable: true }
  if (Object.keys(fields).length === 0) return { settings: {} }
  const { settings, paths, sources, mounts, hasLastVersions, interval } = fields
  return { settings: { ...settings }, paths, sources, mounts, hasLastVersions, interval }
}

export function isIncomplete(root: Root, metadata: Metadata | undefined): boolean {
  return metadata?.[INCOMPLETE]?.split(' ').includes(suffixOf(root)) === true
}

/** Carries the marks of incomplete states over to the roots that replace them. */
export function withRenamedRoots(metadata: Metadata, renamed: ReadonlyMap<string, Root>): Metadata {
  const bySuffix = new Map([...renamed].map(([before, after]) => [suffixOf(before), suffixOf(after)]))
  const marks = metadata[INCOMPLETE]?.split(' ').map((suffix) => bySuffix.get(suffix) ?? suffix)
  return marks === undefined ? metadata : { ...metadata, [INCOMPLETE]: marks.join(' ') }
}

const suffixOf = (root: Root | string): string => `${root}`.slice(-SUFFIX_CHARS)

/** What the run that set the name's root left out. Undefined for a put, or a backup by version 0.2.0. */
export function skippedOf(ref: Ref, { paths }: BackupRecord): Skipped | undefined {
  const report = backupReportOf(ref)
  return (
    report && {
      unread: { count: report.unread, paths: paths?.unread ?? [] },
      hidden: { count: report.hidden, paths: paths?.hidden ?? [] }
    }
  )
}

/** The root and the end of the last run that updated the name, whatever the name points to now. */
export function lastRunOf({ metadata }: Ref): { root: string; atMs: number } | undefined {
  const [, root = ''] = metadata[BACKUP_REPORT]?.split(' ') ?? []
  const report = backupReportOf({ root, metadata })
  return report && { root, atMs: report.atMs }
}

export interface RecordUpdate {
  /** The metadata with the record that is updated. Undefined for a new backup. */
  previous: Metadata | undefined
  root: Root
  encrypt: boolean
  secret: Uint8Array | undefined
  run: BackupRun
}

/**
 * Replaces the record in `metadata`. If space is short, the skipped paths are left out first, then the mount
 * points, the sources and the exclusions.
 */
export async function withBackupRecord(
  metadata: Metadata,
  { previous, root, encrypt, secret, run }: RecordUpdate
): Promise<Metadata> {
  const { changes, skipped, sources, allowShrink, atMs } = run
  const { unread, hidden } = skipped
  const before = await readBackupRecord(previous, secret)
  const retention = before.isUnreadable === true ? undefined : run.defaultRetention
  const settings = { ...(retention && { retention }), ...before.settings, ...changes }
  const earlier = (previous?.[INCOMPLETE]?.split(' ') ?? []).filter((one) => one !== suffixOf(root))
  const incomplete = [...(unread.count > 0 ? [suffixOf(root)] : []), ...earlier].slice(0, INCOMPLETE_MAX)
  const others = Object.entries(metadata).filter(
    ([key]) => key !== BACKUP_REPORT && !key.startsWith(BACKUP_SETTINGS)
  )
  const report = encodeBackupReport(root, { atMs, unread: unread.count, hidden: hidden.count, allowShrink })
  const entries = [...others, [BACKUP_REPORT, report]]
  if (incomplete.length > 0) entries.push([INCOMPLETE, incomplete.join(' ')])
  const partsMax = Math.min(BACKUP_RECORD.partsMax, METADATA_MAX - FREE_KEYS - entries.length)
  // Without its exclusions, a schedule does not count as applied, so each run takes them from it again.
  const { exclude: _, scheduleMs: __, ...shortest } = settings
  const paths = { unread: unread.paths, hidden: hidden.paths }
  const { mounts = before.mounts, hasLastVersions = before.hasLastVersions, interval = before.interval } = run
  const records = [
    { settings, sources, interval, hasLastVersions, mounts, paths },
    { settings, sources, interval, hasLastVersions, mounts },
    { settings, sources, interval },
    { settings },
    { settings: shortest }
  ]
  for (const record of records) {
    const parts = await encodeParts(record, encrypt ? secret : undefined)
    if (parts.length <= partsMax)
      return Object.fromEntries([...entries, ...parts.map((part, i) => [BACKUP_SETTINGS + i, part])])
  }
  return Object.fromEntries(entries.slice(0, METADATA_MAX))
}

async function encodeParts(record: BackupRecord, secret: Uint8Array | undefined): Promise<string[]> {
  // ASCII only, so that a part has as many bytes as characters.
  const json = JSON.stringify({ v: BACKUP_RECORD.version, ...record }).replace(
    /[^ -~]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
  )
  const text = secret === undefined ? json : await sealLabel(secret, BACKUP_RECORD.root(), json)
  return text.match(new RegExp(`.{1,${VALUE_CHARS_MAX}}`, 'g')) ?? []
}
