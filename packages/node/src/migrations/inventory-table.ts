/**
 * The upgrade of an inventory table of version 1, which 0.6.0 wrote, and whose census knows no claims. Its
 * signed batches are applied to a new table, because their origins may be asleep. If that is interrupted,
 * peers supply the rest.
 */
import { rename, rm } from 'node:fs/promises'
import {
  type Batch,
  CairnError,
  list,
  readBatch,
  SLEEP_NODES_MAX,
  type Source,
  sourceCodec,
  struct,
  varint
} from '@cairn/core'
import { openCheckedTable } from '@cairn/store'
import { batchKey, HEAD_KEY } from '../sleep/inventory-keys.ts'

const OLD_VERSION = 1
/** The census follows these fields. */
const oldHeadCodec = struct({
  nextSource: varint,
  ownLogBytes: varint,
  sources: list(sourceCodec, SLEEP_NODES_MAX)
})

/** Renames a table of version 1, and yields its batches. Yields nothing for any other directory. */
export async function* batchesOfOldTable(
  directory: string
): AsyncGenerator<{ batch: Batch; signed: Uint8Array }, void> {
  const oldDirectory = `${directory}.old`
  await rm(oldDirectory, { recursive: true, force: true })
  const sources = await sourcesOf(directory)
  if (sources === undefined) return
  await rename(directory, oldDirectory)
  const table = openCheckedTable(oldDirectory, OLD_VERSION)
  try {
    for (const source of sources) {
      for (let sequence = source.storedSequence; sequence <= source.sequence; sequence++) {
        const [signed] = await table.read([batchKey(source, sequence)])
        // It was verified when it arrived.
        if (signed !== undefined) yield { batch: readBatch(signed, '', { verify: () => true }), signed }
      }
    }
  } finally {
    await table.close()
    await rm(oldDirectory, { recursive: true, force: true })
  }
}

async function sourcesOf(directory: string): Promise<Source[] | undefined> {
  const table = openCheckedTable(directory, OLD_VERSION)
  try {
    const [head] = await table.read([HEAD_KEY])
    return head && oldHeadCodec.read({ bytes: head, offset: 0 }).sources
  } catch (error) {
    if (!CairnError.is(error, 'STORE_DAMAGED')) throw error
    return undefined
  } finally {
    await table.close()
  }
}
