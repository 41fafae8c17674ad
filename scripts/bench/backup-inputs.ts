/** Inputs of the backup benchmark: folders that a seed determines, each with a small change. */
import { createCipheriv, hash } from 'node:crypto'
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { pick, seeded } from '@cairn/core'
import { SMALL_FILES_TITLE, SOURCES_TITLE } from './backup-report.ts'
import { run } from './daemons.ts'

export interface Input {
  title: string
  /** @param scale the share of its full size */
  write(folder: string, seed: number, scale: number): Promise<void>
  change?: { title: string; apply(folder: string): Promise<void> }
}

const DUMP_BYTES = 38_400_000

function randomBytes(length: number, seed: number | string): Buffer {
  const key = hash('sha256', `${seed}`, 'buffer')
  return createCipheriv('aes-256-ctr', key, Buffer.alloc(16)).update(Buffer.alloc(length))
}

function dumpOf(seed: number, scale: number): string {
  const random = seeded(seed)
  const oneOf = (values: string[]): string => values[pick(random, values.length)] as string
  const names = 'ada ben chen dana emil fatima gus hana ivan jo kofi lena mo nia omar pia'.split(' ')
  const states = ['paid', 'shipped', 'delivered', 'returned']
  let text = 'CREATE TABLE orders (id int, customer text, email text, total numeric, state text, day date);\n'
  for (let id = 1; text.length < scale * DUMP_BYTES; id++) {
    const name = oneOf(names)
    const day = new Date(1.7e12 + id * 100_000).toISOString().slice(0, 10)
    const customer = `'${name}','${name}${pick(random, 1_000)}@example.org'`
    const order = `${pick(random, 50_000) / 100},'${oneOf(states)}','${day}'`
    text += `INSERT INTO orders VALUES (${id},${customer},${order});\n`
  }
  return text
}

async function edit(path: string, change: (bytes: Buffer) => Buffer | string): Promise<void> {
  await writeFile(path, change(await readFile(path)))
}

/** Copies this share of the top-level entries of Go's source tree. */
export async function writeSources(folder: string, scale: number): Promise<void> {
  const sources = join(await run('go', ['env', 'GOROOT']), 'src')
  const entries = (await readdir(sources)).sort()
  // Only restic takes hidden files by default.
  const filter = (path: string) => !basename(path).startsWith('.')
  for (const entry of entries.slice(0, Math.ceil(scale * entries.length)))
    await cp(join(sources, entry), join(folder, entry), { recursive: true, dereference: true, filter })
}

export const INPUTS: Readonly<Record<string, Input>> = {
  random: {
    title: '100 MB of random bytes',
    write: (folder, seed, scale) =>
      writeFile(join(folder, 'file'), randomBytes(Math.ceil(scale * 100_000_000), seed)),
    change: {
      title: '5 bytes inserted at the start of 100 MB',
      apply: (folder) => edit(join(folder, 'file'), (bytes) => Buffer.concat([Buffer.from('hello'), bytes]))
    }
  },
  dump: {
    title: 'an SQL dump of 38 MB',
    write: (folder, seed, scale) => writeFile(join(folder, 'dump.sql'), dumpOf(seed, scale)),
    change: {
      title: 'the same dump with one early row changed',
      apply: (folder) => edit(join(folder, 'dump.sql'), (bytes) => `${bytes}`.replace("(100,'", "(100,'dr. "))
    }
  },
  sources: {
    title: SOURCES_TITLE,
    write: (folder, _seed, scale) => writeSources(folder, scale)
  },
  small: {
    title: SMALL_FILES_TITLE,
    async write(folder, seed, scale) {
      for (let i = 0; i < Math.max(2, scale * 150); i++) {
        await mkdir(join(folder, `${i}`))
        const bytes = randomBytes(200 * 200, `${seed} ${i}`)
        const write = (j: number) =>
          writeFile(join(folder, `${i}/${j}`), bytes.subarray(200 * j, 200 * j + 200))
        await Promise.all(Array.from({ length: 200 }, (_, j) => write(j)))
      }
    },
    change: {
      title: 'one of 30,000 small files changed',
      apply: (folder) => edit(join(folder, '1/1'), () => 'new')
    }
  }
}
