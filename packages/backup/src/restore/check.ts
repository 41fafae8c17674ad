/** End-to-end check of downloaded files: reads them back from disk and compares their stored digests. */
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { createDigester, DIGEST_NAMES, type Digester, type Digests, differing } from '@cairn/blocks'
import { diskPath } from '@cairn/blocks/fs'
import type { Client } from '@cairn/client'
import { CairnError, counted, safe, sleepingBlockOf } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { resolveState } from '../states/states.ts'

const READ_BYTES = 1024 * 1024
/** The most mismatches listed by name. The rest are counted. */
const NAMED_MAX = 20

export interface Checked {
  /** Files that have stored digests and match them. */
  checked: number
  /** Files without a stored digest. */
  unchecked: number
}

/** @throws CairnError DIGEST_MISMATCH listing the files that differ; NO_PROVIDER */
export async function checkFiles(
  { reporter, signal }: Context,
  client: Client,
  { what, target }: { what: string; target: string }
): Promise<Checked> {
  const stored = await resolveState(what, client, signal)
  const hashing = digesters()
  const wrong: string[] = []
  const count = { checked: 0, unchecked: 0 }
  try {
    for await (const { path, digests } of client.content.digests(stored, { signal })) {
      if (Object.keys(digests).length === 0) {
        count.unchecked++
        continue
      }
      count.checked++
      reporter.emit({ type: 'checking', files: count.checked })
      const found = await hashing.of(join(target, ...path), digests)
      const names = differing(digests, found)
      if (names.length > 0) wrong.push(`${path.join('/') || target}: ${names.join(', ')}`)
    }
  } catch (cause) {
    const machines = sleepingBlockOf(cause)?.machines
    if (machines === undefined) throw cause
    const message = `all files were restored to ${target}, but --check needs data on machines that are asleep`
    const hint = `all blocks were verified; switch on ${machines.join(' or ')}, and run the command again`
    throw new CairnError('NO_PROVIDER', message, { hint, cause })
  } finally {
    await hashing.close()
  }
  if (wrong.length > 0) throw mismatch(wrong)
  const all = count.checked + count.unchecked
  if (count.unchecked > 0) {
    reporter.warn(`${counted(count.unchecked, 'file')} of ${all} had no stored digests; their CIDs match`)
  }
  if (count.checked > 0) reporter.info(`${counted(count.checked, 'file')} read back: the digests match`)
  return count
}

function mismatch(wrong: readonly string[]): CairnError {
  const more = wrong.length - NAMED_MAX
  const named = wrong.slice(0, NAMED_MAX).map(safe)
  const lines = more > 0 ? [...named, `and ${more} more`] : named
  return new CairnError(
    'DIGEST_MISMATCH',
    `these files do not match their stored digests:\n${lines.join('\n')}`,
    {
      hint: 'download again with --force; if that does not help, the digests or the disk are faulty'
    }
  )
}

/** Reuses one digester while the algorithms stay the same, since each starts its own threads. */
function digesters() {
  let names = ''
  let digester: Digester | undefined
  return {
    async of(path: string, wanted: Digests): Promise<Digests> {
      const requested = DIGEST_NAMES.filter((name) => wanted[name] !== undefined)
      if (digester === undefined || names !== requested.join()) {
        await digester?.close()
        digester = createDigester(requested)
        names = requested.join()
      }
      for await (const piece of createReadStream(diskPath(path), { highWaterMark: READ_BYTES }))
        await digester.update(piece)
      return await digester.end()
    },
    close: async () => digester?.close()
  }
}
