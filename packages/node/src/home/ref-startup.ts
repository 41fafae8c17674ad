/**
 * Loading of the ref directory: checks it, and replays the write-ahead log. A forgotten vote could be cast
 * twice, so any damage is recorded before it is cleaned up, and makes the node catch up with the others.
 */
import { randomBytes } from 'node:crypto'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { renameWithRetry } from '@cairn/blocks/node'
import {
  CairnError,
  type Crypto,
  checkRefState,
  joinStates,
  type Reading,
  type RefOptions,
  START_BYTES
} from '@cairn/core'
import { errnoOf, readIfExists, writeAtomically } from '../base/files.ts'
import { openArchiveAtStart } from './archive-startup.ts'
import { type Replayed, removeJournals, replayJournals } from './ref-journal.ts'
import {
  createRefFileWriter,
  type Manifest,
  matchesManifest,
  readChecksummed,
  readManifest
} from './ref-manifest.ts'

const NAME = /^([0-9a-f]{64})\.ref(\.damaged)?$/
export const BOOT_FILE = 'boot'
export const VOTER_FILE = 'voter'
/** The boot in which a loss of state was found. It exists until the voter state has taken that over. */
export const RESTORED_FILE = 'restored'
/** Leftovers of a crash: temporary files, and lists of released blocks, which are no longer written. */
const LEFTOVER_FILE = /^\.|\.ending$/

interface LoadContext {
  network: string
  crypto: Crypto
  log: (level: 'error', text: string) => void
}

export async function loadRefDirectory(directory: string, { network, crypto, log }: LoadContext) {
  const names = (await readdir(directory)).sort()
  const files = new Map<string, Uint8Array>()
  for (const [name, id, suffix] of names.map((one) => NAME.exec(one) ?? [])) {
    const bytes =
      name === undefined || suffix !== undefined ? undefined : await readIfExists(join(directory, name))
    if (bytes !== undefined) files.set(id as string, bytes)
  }
  const replayed = await replayJournals(directory)
  const voter = await readChecksummed(join(directory, VOTER_FILE))
  const manifest = await readManifest(directory)
  // Files are written only with verified records, so their checksum saves four signature checks per name.
  const isIntact = typeof manifest === 'object' && matchesManifest(manifest, files)
  const checking = isIntact ? { ...crypto, verify: () => true } : crypto
  const lost = [...files].flatMap(([id, bytes]) => (checkRefState(bytes, network, checking) ? [] : [id]))
  const boot = (await readCount(directory, BOOT_FILE)) + 1
  let isRestored = names.includes(RESTORED_FILE)
  const recordDamage = async (what: string): Promise<void> => {
    await writeAtomically(join(directory, RESTORED_FILE), `${boot}\n`)
    isRestored = true
    log('error', `${directory}: ${what}. This node votes again once it has copied the names from the others`)
  }
  const damage =
    lost.map((id) => `${id}.ref is damaged, and kept as ${id}.ref.damaged`)[0] ??
    (voter === 'damaged'
      ? `${VOTER_FILE} is damaged`
      : findDamage({ names, files, manifest, isIntact }, replayed))
  if (damage !== undefined) await recordDamage(damage)
  const batches = typeof manifest === 'object' ? manifest.archive : undefined
  const reading = { network, crypto }
  const { archive, loaded } = await openArchiveAtStart(directory, { batches, reading, recordDamage })
  const tidy = async () => {
    await writeAtomically(join(directory, BOOT_FILE), `${boot}\n`)
    for (const id of lost) {
      await renameWithRetry(join(directory, `${id}.ref`), join(directory, `${id}.ref.damaged`))
      files.delete(id)
    }
    const write = createRefFileWriter(directory, files, archive.batches)
    const merged = mergeReplayed(replayed, (id) => files.get(id) ?? archive.read(id)?.bytes, reading)
    if (merged.size > 0) await write(merged)
    await write(new Map())
    if (replayed.blocks.length + replayed.logs.length === 0) await removeJournals(directory)
    for (const name of names) if (LEFTOVER_FILE.test(name)) await rm(join(directory, name), { force: true })
    return { write, merged }
  }
  const { write, merged } = await tidy().catch(async (error: unknown) => {
    await archive.close()
    throw error
  })
  const options: RefOptions = {
    network,
    boot,
    start: randomBytes(START_BYTES).toString('hex'),
    lost,
    voter: voter === 'damaged' ? undefined : voter,
    restored: isRestored ? boot : undefined,
    archive: { port: archive, loaded },
    states: [...new Map([...files, ...merged]).values()],
    areStatesVerified: true
  }
  return { options, replayed, write, archive }
}

interface RefDirectory {
  names: readonly string[]
  files: ReadonlyMap<string, Uint8Array>
  manifest: Manifest | 'damaged' | undefined
  /** Whether the files match the manifest. */
  isIntact: boolean
}

/**
 * The states to which the log adds something. Either may be ahead, because a checkpoint also writes unlogged
 * state. Pins among them become files, until the core has archived them again.
 */
function mergeReplayed(
  { states, dropped }: Replayed,
  storedState: (id: string) => Uint8Array | undefined,
  reading: Reading
): Map<string, Uint8Array> {
  const merged = new Map<string, Uint8Array>()
  for (const [id, bytes] of [...states, ...dropped]) {
    const stored = storedState(id)
    if (stored === undefined && !dropped.has(id)) merged.set(id, bytes)
    // A dropped ref that is still stored must not return in an earlier state.
    if (stored === undefined || Buffer.compare(stored, bytes) === 0) continue
    const joined = joinStates(stored, bytes, reading)
    if (Buffer.compare(stored, joined) !== 0) merged.set(id, joined)
  }
  return merged
}

function findDamage(
  { names, files, manifest, isIntact }: RefDirectory,
  { sizes, isDamaged }: Replayed
): string | undefined {
  if (isDamaged) return 'the write-ahead log is damaged'
  if (manifest === undefined && !names.includes(VOTER_FILE)) {
    // Written by a version without the manifest, which may not have repaired an earlier damage yet.
    const isUnrepaired = ([, id, suffix]: string[]) => suffix !== undefined && !files.has(id as string)
    return names
      .map((name) => NAME.exec(name) ?? [])
      .find(isUnrepaired)?.[0]
      ?.concat(' is not repaired yet')
  }
  if (manifest === undefined || manifest === 'damaged') return 'the manifest is missing or damaged'
  if (!isIntact) return 'a .ref file is missing or has changed'
  const { number = 0, size = 0 } = manifest.journal ?? {}
  return (sizes.get(number) ?? 0) < size ? 'the write-ahead log is missing or truncated' : undefined
}

async function readCount(directory: string, name: string): Promise<number> {
  const path = join(directory, name)
  try {
    const boot = Number((await readIfExists(path))?.toString().trim() ?? 0)
    if (Number.isSafeInteger(boot + 1) && boot >= 0) return boot
  } catch (cause) {
    if (errnoOf(cause) === undefined) throw cause
    throw new CairnError('BAD_CONFIG', `${path} can't be read`, {
      cause,
      hint: 'make it readable for the user that runs the node'
    })
  }
  return 0 // the voter state has the counter too
}
