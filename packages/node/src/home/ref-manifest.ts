/**
 * Integrity of the ref files as a set. The manifest holds the XOR of their digests, so a file that is
 * changed, replaced by an older one or deleted shows at the next start. It is written before each batch of
 * files, with the old and the new digest of each, so a crash at any point leaves a directory that matches it.
 */
import { hash } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import * as z from 'zod'
import { readIfExists, syncDirectory, writeAtomically, writeSynced } from '../base/files.ts'
import type { JournalPosition } from './ref-journal.ts'

const MANIFEST_FILE = 'manifest'
/** Version 1 had no archive. */
const MANIFEST_VERSION = 2
const CHECKSUM_BYTES = 8
/** The digest of a file that does not exist. */
const ABSENT = 0n

const digest = z.string().transform((text) => BigInt(`0x${text}`))
const manifestFile = z.object({
  sum: digest,
  changing: z.record(z.string(), z.array(digest)),
  journal: z.object({ number: z.int(), size: z.int() }).optional(),
  /** The batches that the archive has at least. */
  archive: z.int().default(0)
})
export type Manifest = z.infer<typeof manifestFile>

/** New contents by ref id. Undefined deletes the file. */
export type RefBatch = ReadonlyMap<string, Uint8Array | undefined>

const checksumOf = (bytes: Uint8Array) => hash('sha256', bytes, 'buffer').subarray(0, CHECKSUM_BYTES)

function digestOf(id: string, bytes: Uint8Array | undefined): bigint {
  return bytes === undefined ? ABSENT : checksumOf(Buffer.concat([Buffer.from(id), bytes])).readBigUInt64BE()
}

export function writeChecksummed(path: string, bytes: Uint8Array): Promise<void> {
  return writeAtomically(path, Buffer.concat([checksumOf(bytes), bytes]))
}

export async function readChecksummed(path: string): Promise<Buffer | 'damaged' | undefined> {
  const all = await readIfExists(path)
  if (all === undefined) return undefined
  const bytes = all.subarray(CHECKSUM_BYTES)
  return checksumOf(bytes).equals(all.subarray(0, CHECKSUM_BYTES)) ? bytes : 'damaged'
}

/** @throws CairnError NEWER_VERSION */
export async function readManifest(directory: string): Promise<Manifest | 'damaged' | undefined> {
  const bytes = await readChecksummed(join(directory, MANIFEST_FILE))
  if (bytes === undefined || bytes === 'damaged') return bytes
  const stored = JSON.parse(bytes.toString()) as { version: number }
  if (stored.version <= MANIFEST_VERSION) return manifestFile.parse(stored)
  throw new CairnError('NEWER_VERSION', `refs/${MANIFEST_FILE} was written by a newer version of Cairn`, {
    hint: 'run that version'
  })
}

export function matchesManifest(
  { sum, changing }: Manifest,
  files: ReadonlyMap<string, Uint8Array>
): boolean {
  let found = 0n
  for (const [id, bytes] of files) if (changing[id] === undefined) found ^= digestOf(id, bytes)
  return (
    found === sum && Object.entries(changing).every(([id, all]) => all.includes(digestOf(id, files.get(id))))
  )
}

/**
 * Returns the function that changes the files and the manifest durably. Calls must not overlap.
 * @param files the present contents of the directory
 */
export function createRefFileWriter(
  directory: string,
  files: ReadonlyMap<string, Uint8Array>,
  archiveBatches: () => number
) {
  const digests = new Map([...files].map(([id, bytes]) => [id, digestOf(id, bytes)]))
  let total = [...digests.values()].reduce((sum, one) => sum ^ one, 0n)
  return async (batch: RefBatch, journal?: JournalPosition): Promise<void> => {
    const changes = [...batch]
      .map(([id, bytes]) => ({ id, bytes, before: digests.get(id) ?? ABSENT, after: digestOf(id, bytes) }))
      .filter(({ before, after }) => before !== after)
    const sum = changes.reduce((rest, { before }) => rest ^ before, total).toString(16)
    const changing = Object.fromEntries(
      changes.map(({ id, before, after }) => [id, [before.toString(16), after.toString(16)]])
    )
    const manifest = JSON.stringify({
      version: MANIFEST_VERSION,
      sum,
      changing,
      journal,
      archive: archiveBatches()
    })
    await writeChecksummed(join(directory, MANIFEST_FILE), Buffer.from(manifest))
    for (const { id, bytes, before, after } of changes) {
      const path = join(directory, `${id}.ref`)
      await (bytes === undefined ? rm(path, { force: true }) : writeSynced(path, bytes))
      total ^= before ^ after
      if (bytes === undefined) digests.delete(id)
      else digests.set(id, after)
    }
    if (changes.length > 0) await syncDirectory(directory)
  }
}
