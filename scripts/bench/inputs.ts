/** Benchmark input: files on disk. */
import { randomFillSync } from 'node:crypto'
import { open } from 'node:fs/promises'
import { MIB } from './data.ts'

export { MIB }

export async function writeRandom(path: string, mib: number): Promise<void> {
  const file = await open(path, 'w')
  try {
    const bytes = Buffer.alloc(MIB)
    for (let i = 0; i < mib; i++) await file.write(randomFillSync(bytes))
  } finally {
    await file.close()
  }
}
