/** Listings of the stored backups for a browser: their states, folders, matching files and versions. */
import { join } from 'node:path'
import {
  allBackups,
  applyRetention,
  backupRef,
  blocksOf,
  type Context,
  descriptionIfReadable,
  find,
  findFiles,
  isMisdated,
  latestState,
  listVersions,
  readBackupRecord,
  removedLockedStates,
  restoreLockedState,
  withFileBytes
} from '@cairn/backup'
import { parseStateTitle } from '@cairn/blocks'
import type { Ref } from '@cairn/client'
import { backupReportOf, CairnError } from '@cairn/core'
import { type LocalCalls, listPath, type Source, type StoredBackup, type Version } from '@cairn/gateway/local'

/** The most versions that a search returns. */
const MATCHES_MAX = 200
/** The most unreadable entries that a backup's card names. */
const UNREAD_NAMED_MAX = 5

type NamedRecord = Awaited<ReturnType<typeof readBackupRecord>> & { ref: Ref | undefined }

export async function recordOf(context: Context, name: string): Promise<NamedRecord> {
  const ref = await backupRef(await context.client(), name, context.signal)
  return { ref, ...(await readBackupRecord(ref?.metadata, await context.secret())) }
}

export async function listStored(context: Context): Promise<StoredBackup[]> {
  const backups: StoredBackup[] = []
  for (const [name, states] of await allBackups(await context.client(), context.signal)) {
    const { ref, settings, sources = [], interval } = await recordOf(context, name)
    const latest = latestState(states, Date.now())
    const report = ref && backupReportOf(ref)
    const description = latest && (await descriptionIfReadable(context, name, latest.root))
    const { count, paths } = description?.unread ?? {
      count: report?.unread ?? 0,
      paths: []
    }
    const onDisk = (some: string[]): string[] =>
      some.slice(0, UNREAD_NAMED_MAX).map((path) => join(description?.folder ?? '', path))
    const mounts = new Set(description?.mounts.map(({ path }) => path))
    const { retention, timeZone, gapMs } = settings
    const mayHold = retention !== undefined && report?.allowShrink !== true
    const [sized] = await withFileBytes(context, latest === undefined ? states.slice(0, 1) : [latest])
    backups.push({
      name,
      states: states.map(({ name: title, atMs }) => ({ title, atMs })),
      root: sized?.root.toString(),
      bytes: sized?.bytes ?? 0,
      paths: sources,
      timing: interval,
      unread: { count, paths: onDisk(paths) },
      absentDisks: onDisk(paths.filter((path) => mounts.has(path))),
      heldStates: mayHold ? applyRetention(states, { ...retention, timeZone }).held.length : 0,
      hasDoubtfulDates: gapMs !== undefined || states.some(({ atMs }) => isMisdated(atMs, Date.now()))
    })
  }
  return backups.sort((a, b) => a.name.localeCompare(b.name))
}

export async function listRemoved({ client, signal }: Context): Promise<{ name: string; states: number }[]> {
  const removed = await removedLockedStates(await client(), signal)
  return [...removed].map(([name, states]) => ({ name, states: states.length }))
}

export async function bringBack({ signal, ...context }: Context, name: string): Promise<void> {
  const client = await context.client()
  for (const state of (await removedLockedStates(client, signal)).get(name) ?? [])
    await restoreLockedState(client, state, signal)
}

/** Only a state can be a source, and so neither a link nor an option. @throws CairnError BAD_REQUEST */
export function parseSource({ state, path }: Source): { name: string; atMs: number; what: string } {
  const title = parseStateTitle(state)
  if (title !== undefined && !/^\s*https?:/i.test(state))
    return { ...title, what: [state, ...path].join('/') }
  throw new CairnError('BAD_REQUEST', `${state} is not a state of a backup`)
}

export async function browse(
  context: Context,
  { state, path, limit }: LocalCalls['browse']['request']
): Promise<LocalCalls['browse']['response']> {
  const client = await context.client()
  const { what } = parseSource({ state, path })
  const { cid } = await find(what, client, context.signal)
  const getBlock = blocksOf(client, context.signal, what)
  const { cid: _, entries, ...listing } = await listPath(cid, [], getBlock, { prefix: '', limit })
  return { ...listing, name: path.at(-1) ?? '', entries: entries.map(({ cid: __, ...entry }) => entry) }
}

/** @param path `NAME@TIME/PATH`, where the name may have slashes */
function versionOf(name: string, { path, size }: { path: string; size: number }): Version {
  const [time, ...names] = path.slice(name.length).split('/')
  const source = { state: name + time, path: names }
  return { ...source, atMs: parseSource(source).atMs, size }
}

export async function search(
  context: Context,
  { name, text }: LocalCalls['search']['request']
): Promise<LocalCalls['search']['response']> {
  const versions: Version[] = []
  try {
    for await (const file of findFiles(context, text, name)) {
      if (versions.length === MATCHES_MAX) return { versions, more: true }
      versions.push(versionOf(name, file))
    }
  } catch (error) {
    if (!CairnError.is(error)) throw error
    if (error.code !== 'NOT_FOUND') return { versions, more: false, warning: error.message }
  }
  return { versions, more: false }
}

export async function versionsOf(
  context: Context,
  name: string,
  path: readonly string[]
): Promise<Version[]> {
  return (await listVersions(context, [name, ...path].join('/'))).map((one) => versionOf(name, one))
}
