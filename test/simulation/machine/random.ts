/** Seeded random streams: AES-256-CTR, keyed by a label. Streams with different labels are independent. */
import { createCipheriv, createHash } from 'node:crypto'

const POOL_BYTES = 4096

export interface Random {
  /** From 0 up to, but not including, 1. */
  fraction(): number
  /** An integer from 0 up to, but not including, the limit. */
  below(limit: number): number
  pick<T>(choices: readonly T[]): T
  bytes(length: number): Buffer
}

export function createRandom(label: string): Random {
  const key = createHash('sha256').update(label).digest()
  const cipher = createCipheriv('aes-256-ctr', key, Buffer.alloc(16))
  const bytes = (length: number): Buffer => cipher.update(Buffer.alloc(length))
  let pool: Buffer = Buffer.alloc(0)
  let offset = 0
  const fraction = (): number => {
    if (offset === pool.length) [pool, offset] = [bytes(POOL_BYTES), 0]
    offset += 4
    return pool.readUInt32LE(offset - 4) / 2 ** 32
  }
  const below = (limit: number): number => Math.floor(fraction() * limit)
  return { fraction, below, bytes, pick: (choices) => choices[below(choices.length)]! }
}
