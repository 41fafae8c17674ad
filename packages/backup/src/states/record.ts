/**
 * The record of a backup in the metadata of its name: what later runs need, and a report for the nodes. It is
 * committed with the root, so every machine finds it. The part with file names is encrypted if the backup is.
 * What a state has and lacks is in its own description. The format is in docs/internals/on-disk-format.md.
 */
import { sealLabel } from '@cairn/blocks'
import type { Client, Ref } from '@cairn/client'
import { BACKUP_RECORD, openBackupRecord } from '@cairn/client/internal'
import {
  BACKUP_SETTINGS,
  backupReportOf,
  encodeFields,
  facetsOf,
  isFieldKey,
  METADATA_MAX
} from '@cairn/core'
import type { Context } from '../api/context.ts'
import { incompleteListIn } from '../migrations/undescribed.ts'
import type { BackupRun, BackupSettings } from '../policy/settings.ts'

type Metadata = Ref['metadata']
type Root = NonNullable<Ref['root']>

/** The length limit of a metadata value. */
const VALUE_CHARS_MAX = 512
/** Metadata keys left free for the fields that nodes add. */
const FREE_KEYS = 2

export interface BackupRecord extends Pick<BackupRun, 'interval'> {
  settings: BackupSettings
  /** The absolute paths of the backup. An old record has them only if there are several. */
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
  const { settings, sources, interval } = fields
  return { settings: { ...settings }, sources, interval }
}

/** The record of a backup, with the name that has it. */
export async function recordOf(
  context: Context,
  name: string
): Promise<BackupRecord & { ref: Ref | undefined }> {
  const ref = await backupRef(await context.client(), name, context.signal)
  return { ref, ...(await readBackupRecord(ref?.metadata, await context.secret())) }
}

/** The root and the end of the last run that updated the name, whatever the name points to now. */
export function lastRunOf({ metadata }: Ref): { root: string; atMs: number } | undefined {
  const report = facetsOf(metadata).backupReport
  return report && { root: report.root, atMs: report.atMs }
}

export interface RecordUpdate {
  /** The metadata with the record that is updated. Undefined for a new backup. */
  previous: Metadata | undefined
  root: Root
  encrypt: boolean
  secret: Uint8Array | undefined
  run: BackupRun
}

/** Replaces the record in `metadata`. If space is short, the sources are left out, and then the patterns. */
export async function withBackupRecord(
  metadata: Metadata,
  { previous, root, encrypt, secret, run }: RecordUpdate
): Promise<Metadata> {
  const { changes, skipped, sources, allowShrink, atMs } = run
  const { unread, hidden } = skipped
  const before = await readBackupRecord(previous, secret)
  const retention = before.isUnreadable === true ? undefined : run.defaultRetention
  const settings = { ...(retention && { retention }), ...before.settings, ...changes }
  const others = Object.entries(metadata).filter(
    ([key]) => !isFieldKey(key, 'backupReport') && !key.startsWith(BACKUP_SETTINGS)
  )
  const report = { root: `${root}`, atMs, unread: unread.count, hidden: hidden.count, allowShrink }
  const entries = [
    ...others,
    ...Object.entries(encodeFields({ backupReport: report })),
    ...incompleteListIn(previous)
  ]
  const partsMax = Math.min(BACKUP_RECORD.partsMax, METADATA_MAX - FREE_KEYS - entries.length)
  // The next run then takes the patterns from the description of the latest state.
  const { exclude: _, purged: __, ...shortest } = settings
  const { interval = before.interval } = run
  for (const record of [
    { settings, sources, interval },
    { settings, interval },
    { settings: shortest, interval }
  ]) {
    const parts = await encodeParts(record, encrypt ? secret : undefined)
    if (parts.length <= partsMax)
      return Object.fromEntries([...entries, ...parts.map((part, i) => [BACKUP_SETTINGS + i, part])])
  }
  return Object.fromEntries(entries.slice(0, METADATA_MAX))
}

/** Changes the settings of a backup, and keeps the report of its last run. */
export async function withChangedSettings(
  context: Context,
  ref: Ref,
  { changes, ...update }: Pick<RecordUpdate, 'root' | 'encrypt'> & { changes: BackupSettings }
): Promise<Metadata> {
  const secret = await context.secret()
  const record = await readBackupRecord(ref.metadata, secret)
  const { unread = 0, hidden = 0, atMs = Date.now(), allowShrink = false } = backupReportOf(ref) ?? {}
  const skipped = { unread: { count: unread, paths: [] }, hidden: { count: hidden, paths: [] } }
  const run = { changes, skipped, sources: record.sources, allowShrink, atMs }
  return await withBackupRecord(ref.metadata, { ...update, secret, previous: ref.metadata, run })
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
