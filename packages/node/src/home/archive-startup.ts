/** Opens the archive of refs at a start. One that cannot be opened is set aside, and filled anew. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { renameWithRetry } from '@cairn/blocks/node'
import { CairnError, DUE_AT_START } from '@cairn/core'
import { type ArchiveStore, openArchive } from './ref-archive.ts'

export const ARCHIVE_FOLDER = 'archive'

/** Refs that are loaded before their due time, so that a small archive behaves as if it were in memory. */
const PRELOADED_MAX = 1_024

interface Expectation {
  /** The entries of the ref directory. */
  readonly names: readonly string[]
  /** The batches that the archive had when the manifest was written. */
  readonly batches: number
  recordDamage(what: string): Promise<void>
}

/** `loaded`: the refs that the core needs in memory from the start. */
export async function openArchiveAtStart(
  refDirectory: string,
  { names, batches, recordDamage }: Expectation
): Promise<{ archive: ArchiveStore; loaded: string[] }> {
  const directory = join(refDirectory, ARCHIVE_FOLDER)
  let archive: ArchiveStore | undefined
  try {
    archive = await openArchive(directory, names.includes(ARCHIVE_FOLDER))
    if (archive.batches() < batches) await recordDamage(`${ARCHIVE_FOLDER} is missing or outdated`)
    return { archive, loaded: await refsToLoad(archive) }
  } catch (error) {
    await archive?.close()
    if (!CairnError.is(error, 'STORE_DAMAGED')) throw error
    await recordDamage(
      `${ARCHIVE_FOLDER} is damaged (${error.message}), and kept as ${ARCHIVE_FOLDER}.damaged`
    )
    await rm(`${directory}.damaged`, { recursive: true, force: true })
    await renameWithRetry(directory, `${directory}.damaged`)
    return { archive: await openArchive(directory, false), loaded: [] }
  }
}

async function refsToLoad(archive: ArchiveStore): Promise<string[]> {
  const ids: string[] = []
  for (let after: { dueMs: number } | undefined = { dueMs: DUE_AT_START }; after !== undefined;) {
    const refs = await archive.dueRefs(after, PRELOADED_MAX)
    ids.push(...refs.map(({ id }) => id))
    const last = refs[PRELOADED_MAX - 1]
    after = last?.dueMs === DUE_AT_START ? last : undefined
  }
  return ids
}
