/** The data of the benchmarks: samples of several kinds of file, from which any amount is cut. */
import { randomBytes } from 'node:crypto'
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { deflateSync } from 'node:zlib'
import { pick, seeded } from '@cairn/core'

export const MIB = 1024 * 1024
/** Samples repeat only beyond a block, where no compressor under test finds the repetition. */
const SAMPLE_BYTES = 2 * MIB
/** Every this many bytes begin with 16 new ones, so that no server can deduplicate them. */
const UNIQUE_BYTES = 16 * 1024

const SAMPLES = {
  text: sourceCode,
  executable: () => readFileSync(process.execPath),
  database,
  media: imageData,
  random: () => randomBytes(SAMPLE_BYTES)
}
export type Kind = keyof typeof SAMPLES
export const KINDS = Object.keys(SAMPLES) as readonly Kind[]

const samples = new Map<Kind, Buffer>()
let pieces = 0

/** Fills a buffer with new data. The kinds take turns by buffer, and in a larger buffer by MiB. */
export function fillWithData(buffer: Buffer, kinds = KINDS): Buffer {
  for (let at = 0; at < buffer.length; at += MIB) {
    const kind = kinds[pieces++ % kinds.length] as Kind
    const sample = samples.get(kind) ?? SAMPLES[kind]()
    samples.set(kind, sample)
    const length = Math.min(MIB, buffer.length - at)
    const from = Math.floor(Math.random() * (sample.length - length))
    sample.copy(buffer, at, from, from + length)
  }
  return stamp(buffer, randomBytes(16))
}

/** Overwrites the start of every piece that a server might otherwise deduplicate. */
export function stamp(buffer: Buffer, unique: Buffer): Buffer {
  for (let at = 0; at < buffer.length; at += UNIQUE_BYTES) unique.copy(buffer, at)
  return buffer
}

function sourceCode(): Buffer {
  const paths = globSync(join(import.meta.dirname, '../../packages/*/src/*/*.ts'))
  return Buffer.concat(paths.sort().map((path) => readFileSync(path)))
}

/** An SQLite file with a table of orders and an index. */
function database(): Buffer {
  const directory = mkdtempSync(join(tmpdir(), 'cairn-bench-'))
  const path = join(directory, 'orders.db')
  try {
    const orders = new DatabaseSync(path)
    orders.exec(`
      CREATE TABLE orders AS
        WITH RECURSIVE ids(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids LIMIT ${SAMPLE_BYTES / 128})
        SELECT id, hex(randomblob(16)) AS token,
          'customer' || abs(random() % 5000) || '@example.org' AS email,
          abs(random() % 50000) / 100.0 AS total, datetime(1700000000 + 97 * id, 'unixepoch') AS placed
        FROM ids;
      CREATE INDEX by_email ON orders (email)`)
    orders.close()
    return readFileSync(path)
  } finally {
    rmSync(directory, { recursive: true })
  }
}

/** The body of a PNG photograph: small differences between pixels, compressed with Deflate. */
function imageData(): Buffer {
  const random = seeded(1)
  return deflateSync(new Uint8Array(SAMPLE_BYTES).map(() => pick(random, 32) - pick(random, 32)))
}
