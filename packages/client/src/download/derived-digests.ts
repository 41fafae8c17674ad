/** Digests of the tiny files in pages, which a digest record omits. They are computed from the content. */
import {
  accessTo,
  createDigester,
  DIGEST_NAMES,
  type Digests,
  type GetBlock,
  isPacked,
  readFile,
  spanOf,
  UNRECORDED_BYTES_MAX
} from '@cairn/blocks'
import { concat } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** Files that are read at once. Their pages fit into the reader's cache. */
const READS_MAX = 128

export function hasDerivedDigests(file: CID): boolean {
  const access = accessTo(file)
  return access !== undefined && isPacked(access) && spanOf(access).length <= UNRECORDED_BYTES_MAX
}

/** Yields each of these files with all its digests, in order. */
export async function* withDerivedDigests<File extends { readonly cid: CID }>(
  files: AsyncIterable<File> | Iterable<File>,
  getBlock: GetBlock
): AsyncGenerator<File & { digests: Digests }, void> {
  const digester = createDigester(DIGEST_NAMES)
  const read = async (file: File) => {
    const pieces = await Array.fromAsync(readFile(file.cid, getBlock))
    return { file, bytes: concat(pieces) }
  }
  async function* digested(batch: readonly File[]) {
    for (const { file, bytes } of await Promise.all(batch.map(read))) {
      await digester.update(bytes)
      yield { ...file, digests: await digester.end() }
    }
  }
  try {
    const batch: File[] = []
    for await (const file of files) if (batch.push(file) === READS_MAX) yield* digested(batch.splice(0))
    yield* digested(batch)
  } finally {
    await digester.close()
  }
}
