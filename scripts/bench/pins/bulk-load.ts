/**
 * Bulk load of a new LevelDB table. Rows wait in memory, grouped into ranges of keys, and the ranges are
 * written in ascending order. LevelDB starts a new file only between two batches, and a batch ends with a
 * range. So no two files overlap, and LevelDB moves them to their levels without merging.
 */
import { append, appendHex, varint, type Writer } from '@cairn/core'
import { levelDb } from '@cairn/store'

/** Gives files of about 1 MiB, as the compactions of a node do. */
const WRITE_BUFFER_BYTES = 1024 * 1024
const BATCH_ROWS_MIN = 512

export interface BulkLoad {
  /** Of two rows with one key, the later counts. */
  add(key: string, value: Uint8Array): void
  /** Writes one range early, to free its memory. No row may follow in it or below it. */
  write(range: string): Promise<void>
  /** Writes all other ranges, and closes the table. */
  finish(): Promise<void>
}

/** @param rangeOf a prefix of a hexadecimal key. No range may be a prefix of another. */
export async function startBulkLoad(directory: string, rangeOf: (key: string) => string): Promise<BulkLoad> {
  const level = new (levelDb())<Buffer, Buffer>(directory, {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
    errorIfExists: true,
    writeBufferSize: WRITE_BUFFER_BYTES
  })
  await level.open()
  /** Each row is its key and its value, after their lengths. Objects would take ten times the memory. */
  const ranges = new Map<string, Writer>()
  let batch = level.batch()
  let writing = Promise.resolve()
  const write = async (name: string): Promise<void> => {
    const range = ranges.get(name)
    ranges.delete(name)
    if (range !== undefined) for (const [key, value] of rowsOf(range)) batch.put(key, value)
    if (batch.length < BATCH_ROWS_MIN) return
    await writing
    writing = batch.write()
    writing.catch(() => undefined) // awaited before the next batch
    batch = level.batch()
  }
  return {
    add(key, value) {
      const range = ranges.getOrInsertComputed(rangeOf(key), emptyWriter)
      varint.write(range, key.length / 2)
      varint.write(range, value.length)
      appendHex(range, key)
      append(range, value)
    },
    write,
    async finish() {
      for (const name of [...ranges.keys()].sort()) await write(name)
      await writing
      await batch.write()
      await level.close()
    }
  }
}

const emptyWriter = (): Writer => ({ bytes: new Uint8Array(), length: 0 })

function* rowsOf({ bytes, length }: Writer): Generator<[key: Buffer, value: Buffer]> {
  const buffer = Buffer.from(bytes.buffer)
  for (const reader = { bytes, offset: 0 }; reader.offset < length;) {
    const keyBytes = varint.read(reader)
    const valueBytes = varint.read(reader)
    const keyEnd = reader.offset + keyBytes
    yield [buffer.subarray(reader.offset, keyEnd), buffer.subarray(keyEnd, keyEnd + valueBytes)]
    reader.offset = keyEnd + valueBytes
  }
}
