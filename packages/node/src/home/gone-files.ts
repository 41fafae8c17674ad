/**
 * The gone set on the disk (`refs/rules/gone-set.ts` in the core), in up to 256 checksummed files by the
 * first byte of the run. A damaged file counts as empty: a missing bit proves nothing, and every node has
 * the set.
 */
import { hash } from 'node:crypto'
import { join } from 'node:path'
import { addGone, CairnError, decode, encode, type GoneSet, goneSetCodec } from '@cairn/core'
import { makeDirectory, readdirIfExists } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { readChecksummed, writeChecksummed } from './ref-manifest.ts'

const GONE_VERSION = 1
const PART_NAME = /^[0-9a-f]{2}$/
export const GONE_DIGEST_BYTES = 8

export interface GoneFiles {
  all(): GoneSet
  /** @param name two hexadecimal digits */
  part(name: string): GoneSet
  /** The digests of the parts that are not empty, by name. */
  digests(): ReadonlyMap<string, string>
  /** The digest of the whole set. */
  digest(): string
  /** Resolves once the bits are durable. */
  add(added: GoneSet): Promise<void>
}

const digestOf = (data: string | Uint8Array): string => hash('sha256', data).slice(0, 2 * GONE_DIGEST_BYTES)

/** @throws CairnError NEWER_VERSION */
export async function openGoneFiles(
  refDirectory: string,
  log: (level: 'error', text: string) => void
): Promise<GoneFiles> {
  const directory = join(refDirectory, 'gone')
  const parts = new Map<string, GoneSet>()
  const digests = new Map<string, string>()
  let total: string | undefined
  const serial = serialQueue()
  const remember = (name: string, part: GoneSet, bytes: Uint8Array): void => {
    parts.set(name, part)
    digests.set(name, digestOf(bytes))
    total = undefined
  }
  for (const name of (await readdirIfExists(directory)).filter((one) => PART_NAME.test(one))) {
    const path = join(directory, name)
    const bytes = await readChecksummed(path)
    if (bytes === undefined || bytes === 'damaged')
      log('error', `${path} is damaged, and is fetched again from the other nodes`)
    else remember(name, decodePart(path, bytes), bytes)
  }
  const add = async (added: GoneSet): Promise<void> => {
    for (const [name, runs] of Map.groupBy(added, ([run]) => run.slice(0, 2))) {
      const part = new Map(parts.get(name))
      if (!addGone(part, runs)) continue
      if (parts.size === 0) await makeDirectory(directory)
      const bytes = encode(goneSetCodec, part, Uint8Array.of(GONE_VERSION))
      await writeChecksummed(join(directory, name), bytes)
      remember(name, part, bytes)
    }
  }
  return {
    all: () => new Map(parts.values().flatMap((part) => part.entries())),
    part: (name) => parts.get(name) ?? new Map(),
    digests: () => digests,
    digest() {
      total ??= digestOf([...digests.values()].sort().join())
      return total
    },
    add: (added) => serial(() => add(added))
  }
}

function decodePart(path: string, bytes: Uint8Array): GoneSet {
  if (bytes[0] === GONE_VERSION) return decode(goneSetCodec, bytes.subarray(1))
  throw new CairnError('NEWER_VERSION', `${path} was written by a newer version of Cairn`, {
    hint: 'run that version'
  })
}
