/** Opens the archive of refs at a start. One that LevelDB cannot open is rebuilt from its readable rows. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError, DUE_AT_START, type Reading } from '@cairn/core'
import { DAMAGED, finishRebuilding, rebuildArchive } from './archive-rebuild.ts'
import { type ArchiveStore, openArchive } from './ref-archive.ts'

export const ARCHIVE_FOLDER = 'archive'

/** Refs that are loaded before their due time, so that a small archive behaves as if it were in memory. */
const PRELOADED_MAX = 1_024

interface Expectation {
  /** The batches that the archive had when the manifest was written. Undefined without a manifest. */
  readonly batches: number | undefined
  readonly reading: Reading
  recordDamage(what: string): Promise<void>
}

/** `loaded`: the refs that the core needs in memory from the start. */
export async function openArchiveAtStart(
  refDirectory: string,
  { batches, reading, recordDamage }: Expectation
): Promise<{ archive: ArchiveStore; loaded: string[] }> {
  const directory = join(refDirectory, ARCHIVE_FOLDER)
  const exists = await finishRebuilding(directory)
  try {
    return await openAndLoad(directory, exists, async (archive) => {
      if (archive.batches() < (batches ?? 0)) await recordDamage(`${ARCHIVE_FOLDER} is missing or outdated`)
    })
  } catch (error) {
    if (!CairnError.is(error, 'STORE_DAMAGED')) throw error
    // A crash has interrupted its creation. A state leaves its file and the log only after the manifest
    // has counted its batch.
    const isUnused = batches === 0
    if (isUnused) await rm(directory, { recursive: true, force: true })
    else {
      const kept = ARCHIVE_FOLDER + DAMAGED
      await recordDamage(
        `${ARCHIVE_FOLDER} is damaged (${error.message}). It is rebuilt, and kept as ${kept}`
      )
      await rebuildArchive(directory, reading)
    }
    return await openAndLoad(directory, !isUnused)
  }
}

async function openAndLoad(
  directory: string,
  exists: boolean,
  verify?: (archive: ArchiveStore) => Promise<void>
) {
  const archive = await openArchive(directory, exists)
  try {
    await verify?.(archive)
    return { archive, loaded: await refsToLoad(archive) }
  } catch (error) {
    await archive.close()
    throw error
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
