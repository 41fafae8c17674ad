/**
 * Removal of paths from all states of a backup, as by `restic rewrite --forget`. Only folders are stored
 * again. The old states go last, so an interrupted rewrite loses nothing, and can be repeated.
 */
import { dirname } from 'node:path'
import { type Digests, type GetBlock, readFile, stat, type TreeEntry, textOfCid, walk } from '@cairn/blocks'
import type { Client, Kept, PutOptions, Ref } from '@cairn/client'
import { backupReportOf, CairnError, counted } from '@cairn/core'
import { safe } from '@cairn/core/internal'
import type { Context } from '../api/context.ts'
import { excludingPaths } from '../files/ignore-rules.ts'
import { METADATA_FILE, metadataWithout } from '../files/posix-metadata.ts'
import { commonParent } from '../files/sources.ts'
import { blocksOf } from '../states/dag.ts'
import { backupOfPartial, PARTIAL_METADATA, partialNameOf, removePartial } from '../states/partial.ts'
import {
  backupRef,
  readBackupRecord,
  skippedOf,
  withBackupRecord,
  withRenamedRoots
} from '../states/record.ts'
import { rivalBackup, rivalError } from '../states/rivals.ts'
import {
  type BackupState,
  isDecrypted,
  isShared,
  removeState,
  statesOf,
  statesUnderRetention
} from '../states/states.ts'
import { diffTrees } from '../states/tree-diff.ts'

type Cid = BackupState['root']

export interface RewriteOptions {
  exclude: string[]
  /** Called once for each file that some state will lose. */
  onMatch(path: string): void
  /** Resolves with false, or rejects, to leave the states as they are. */
  confirm(consequence: string): Promise<boolean>
  onRewritten(change: { title: string; root: Cid }): void
}

interface Job {
  context: Context
  client: Client
  name: string
  getBlock: GetBlock
  /** True also for all that is below an excluded folder. */
  isExcluded(path: readonly string[], isDirectory: boolean): boolean
}

/** @throws CairnError NOT_FOUND if no state has a matching file */
export async function rewrite(context: Context, name: string, options: RewriteOptions): Promise<void> {
  const { signal } = context
  const client = await context.client()
  const ref = await backupRef(client, name, signal)
  const states = await statesUnderRetention(context, name, await statesOf(client, name, signal))
  if (ref?.root === undefined || states.length === 0)
    throw new CairnError('NOT_FOUND', `${safe(name)} is no backup with a state`, { hint: 'cairn backup ls' })
  const rival = await rivalBackup(context, name, states)
  if (rival !== undefined) throw rivalError(rival, 'remove one of the two names first')
  await checkPartialName(context, name, ref)
  const { sources } = await readBackupRecord(ref.metadata, await context.secret())
  const isExcluded = excludingPaths(options.exclude, sources ? commonParent(sources) : dirname(context.home))
  const job = { context, client, name, getBlock: blocksOf(client, signal), isExcluded }

  const { affected, files } = await findAffected(job, states, options.onMatch)
  if (files === 0) {
    throw new CairnError('NOT_FOUND', `no state of ${safe(name)} has a file that matches`, {
      hint: 'case matters here; cairn backup find PATTERN shows the paths in the states'
    })
  }
  const from = counted(affected.length, 'state')
  const consequence = `${counted(files, 'file')} will be removed for good from ${from}.`
  if (!(await options.confirm(consequence))) return

  const renamed = new Map<string, Cid>()
  for (const state of affected) {
    const { replicas, name: title } = state
    // A name claims only what each update adds. An earlier partial state may have the paths too.
    const root = await putWithout(job, state, { name: partialNameOf(name), metadata: PARTIAL_METADATA })
    await client.pins.add(root, { name: title, hide: state.hiddenAs !== undefined, replicas, signal })
    renamed.set(`${state.root}`, root)
  }
  await updateName(job, { ref, states, renamed, exclude: options.exclude })
  for (const state of affected) {
    await removeState(client, state)
    options.onRewritten({ title: state.name, root: renamed.get(`${state.root}`) as Cid })
  }
  await removePartial(client, name, signal)
}

/** The rewritten trees pass through the partial state, which is then removed. So it must be this backup's. */
async function checkPartialName(context: Context, name: string, ref: Ref): Promise<void> {
  const client = await context.client()
  const other = await backupRef(client, partialNameOf(name), context.signal)
  if (other?.root === undefined) return
  const mayBeForeign = isDecrypted(ref) && !isDecrypted(other) && (await isShared(client))
  if (backupOfPartial(other) !== undefined && !mayBeForeign) return
  throw new CairnError('BAD_NAME', `nothing was changed, because the name ${safe(other.name)} is in use`, {
    hint: 'a rewrite needs that name for a moment; give its content another name, or have its owner remove it'
  })
}

async function findAffected(
  { getBlock, isExcluded }: Job,
  states: readonly BackupState[],
  onMatch: (path: string) => void
) {
  const affected: BackupState[] = []
  const [all, current] = [new Set<string>(), new Set<string>()]
  let files = 0
  for (const [i, state] of states.entries()) {
    for await (const { path, what } of diffTrees(states[i - 1]?.root, state.root, getBlock)) {
      if (path === METADATA_FILE) continue
      if (what !== 'changed') files += what === 'added' ? 1 : -1
      if (path === '' || !isExcluded(path.split('/'), false)) continue
      if (what === 'removed') current.delete(path)
      else current.add(path)
      if (!all.has(path)) onMatch(path)
      all.add(path)
    }
    if (current.size === 0) continue
    if (current.size === files) {
      throw new CairnError(
        'BAD_REQUEST',
        `nothing was changed, because all files of ${safe(state.name)} match`,
        {
          hint: 'check the pattern; to remove a whole state, run cairn rm STATE'
        }
      )
    }
    affected.push(state)
  }
  return { affected, files: all.size }
}

interface NameUpdate {
  ref: Ref
  states: readonly BackupState[]
  renamed: ReadonlyMap<string, Cid>
  exclude: string[]
}

/**
 * The name gets the same treatment, and remembers the patterns, so that the next run leaves the paths out.
 */
async function updateName(job: Job, { ref, states, renamed, exclude }: NameUpdate): Promise<void> {
  const { context, name } = job
  const state = states.find(({ root }) => root.equals(ref.root))
  if (state === undefined)
    return context.reporter.warn(
      `the name ${safe(name)} points to no state, so it may still have those files`
    )
  const secret = await context.secret()
  const record = await readBackupRecord(ref.metadata, secret)
  const { unread, hidden } = skippedOf(ref, record) ?? {}
  const run = {
    changes: { exclude: [...new Set([...(record.settings.exclude ?? []), ...exclude])] },
    skipped: {
      unread: { count: unread?.count ?? 0, paths: [] },
      hidden: { count: hidden?.count ?? 0, paths: [] }
    },
    sources: record.sources,
    ...(backupReportOf(ref) ?? { atMs: state.atMs, allowShrink: false })
  }
  const previous = withRenamedRoots(ref.metadata, renamed)
  await putWithout(job, state, {
    name,
    ifSequence: ref.sequence,
    amend: (metadata, { root, encrypted: encrypt }) =>
      withBackupRecord(metadata, { previous, root, encrypt, secret, run })
  })
}

async function putWithout(job: Job, state: BackupState, ref: NonNullable<PutOptions['ref']>): Promise<Cid> {
  const { context, client, name } = job
  const { signal } = context
  const { root, replicas } = state
  const encrypt = await client.isEncrypted(root, { signal })
  const kept = await client.kept(name, { signal, pin: state })
  const options = { encrypt, replicas, signal, chunker: 'cdc', ack: 'all', ...(kept && { kept }) } as const
  const entries = entriesWithout(job, root, encrypt ? kept?.encrypted : kept)
  return (await client.putDir(entries, { ...options, ref: { ...ref, replicas, keep: 0 } })).cid
}

/** A file whose blocks are not known to be retained is fetched, and stored again. */
async function* entriesWithout(
  { context, client, getBlock, isExcluded }: Job,
  root: Cid,
  retained: Kept | Kept['encrypted']
): AsyncGenerator<TreeEntry, void> {
  const digests = new Map<string, Digests>()
  for await (const file of client.digests(root, { signal: context.signal }))
    digests.set(`${file.cid}`, file.digests)
  const isRetained = (cid: Cid) =>
    retained !== undefined &&
    ('sequence' in retained ? retained.has(cid) : retained.has(textOfCid(cid.bytes)))
  for await (const entry of walk(root, getBlock)) {
    const { path, cid } = entry
    const isMetadata = path.join('/') === METADATA_FILE
    if (!isMetadata && isExcluded(path, entry.type === 'directory')) continue
    if (entry.type !== 'file') {
      yield entry
      continue
    }
    const content = { [Symbol.asyncIterator]: () => readFile(cid, getBlock) }
    if (isMetadata) yield { ...entry, content: [await metadataWithout(content, isExcluded)] }
    else if (!isRetained(cid)) yield { ...entry, content }
    else {
      const known = {
        cid,
        size: entry.size,
        dagSize: (await stat(cid, getBlock)).dagSize,
        digests: digests.get(`${cid}`)
      }
      yield { type: 'file', path, content, size: entry.size, known }
    }
  }
}
