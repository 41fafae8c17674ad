/** Listings of the stored backups for a browser: their states, folders, matching files and versions. */
import { type BackupHost, type BackupTasks, createContent } from '@cairn/backup'
import { parseStateTitle } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { type LocalCalls, listPath, type Source, type Version } from '@cairn/gateway/local'

/** The most versions that a search returns. */
const MATCHES_MAX = 200

export async function listRemoved(backups: BackupTasks): Promise<{ name: string; states: number }[]> {
  const removed = await backups.removedStates()
  return [...removed].map(([name, states]) => ({ name, states: states.length }))
}

/** Only a state can be a source, and so neither a link nor an option. @throws CairnError BAD_REQUEST */
export function parseSource({ state, path }: Source): Source & { name: string; atMs: number; what: string } {
  const title = parseStateTitle(state)
  if (title !== undefined && !/^\s*https?:/i.test(state))
    return { ...title, state, path, what: [state, ...path].join('/') }
  throw new CairnError('BAD_REQUEST', `${state} is not a state of a backup`)
}

export async function browse(
  host: BackupHost,
  { state, path, limit }: LocalCalls['browse']['request']
): Promise<LocalCalls['browse']['response']> {
  const { cid, getBlock } = await createContent(host).open(parseSource({ state, path }).what)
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
  backups: BackupTasks,
  { name, text }: LocalCalls['search']['request']
): Promise<LocalCalls['search']['response']> {
  const versions: Version[] = []
  try {
    for await (const file of backups.find(text, name)) {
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
  backups: BackupTasks,
  name: string,
  path: readonly string[]
): Promise<Version[]> {
  return (await backups.versions([name, ...path].join('/'))).map((one) => versionOf(name, one))
}
