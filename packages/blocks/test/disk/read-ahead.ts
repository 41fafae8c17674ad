/** Batches of small files, on the event loop and in threads, against the reads of single files. */
import { appendFileSync, mkdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pick, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { INLINE_BATCHES_MAX } from '../../src/disk/read-ahead.ts'
import { SMALL_BYTES } from '../../src/disk/read-file.ts'
import { type WalkPathOptions, walkPath } from '../../src/fs.ts'
import { cidOf, DIGEST_NAMES, digestsOf, isHashed, treeBlocks } from '../../src/index.ts'
import { collect, inScratch, noise } from '../support/dag.ts'

const ahead = suite('reading ahead')

const SIZES = [0, 1, 100, 100, 100, 5_000, 5_000, 70_000]
const HOW = { atOnce: true, reuse: true, preserve: true } as const

function generateTree(folder: string): void {
  const random = seeded(1)
  for (let i = 0; i < 400 * INLINE_BATCHES_MAX; i++) {
    const directory = join(folder, `${pick(random, 4)}`, `${pick(random, 4)}`)
    mkdirSync(directory, { recursive: true })
    const size = i % 300 < 2 ? SMALL_BYTES + (i % 2) : (SIZES[pick(random, SIZES.length)] as number)
    if (i % 50 === 7) symlinkSync('nowhere', join(directory, `${i}`))
    else writeFileSync(join(directory, `${i}`), noise(size, i + 1))
  }
}

/** The blocks and the calls of an import, in their order. */
async function importOf(folder: string, how: WalkPathOptions): Promise<string[]> {
  const events: string[] = []
  const entries = walkPath(folder, {
    ...HOW,
    ...how,
    onRead: (path, { size }) => void events.push(`read ${path} ${size}`),
    onUnread: (path, { code }) => void events.push(`unread ${path} ${code}`)
  })
  for await (const { cid, bytes } of treeBlocks(entries)) events.push(`${cid} ${cidOf(bytes)}`)
  return events
}

ahead('gives the same blocks and calls, also among known files', () =>
  inScratch(async (dir) => {
    generateTree(dir.path)
    const root = { cid: cidOf(noise(20)), size: 20, dagSize: 20 }
    const known = (path: readonly string[]) => (Number(path.at(-1)) % 3 === 0 ? root : undefined)
    for (const how of [{}, { known }])
      assert.equal(await importOf(dir.path, { ...how, readAhead: ['sha256'] }), await importOf(dir.path, how))
  })
)

ahead('each small file comes with its own digests', () =>
  inScratch(async (dir) => {
    generateTree(dir.path)
    for await (const entry of walkPath(dir.path, { ...HOW, readAhead: DIGEST_NAMES })) {
      if (entry.type !== 'file') continue
      const { content, size = 0 } = entry
      assert.is(isHashed(content), size <= SMALL_BYTES)
      if (isHashed(content) && size < 200) assert.equal(content.digests, await digestsOf(content))
    }
  })
)

ahead('an entry that cannot be read is reported in its place in the walk', () =>
  inScratch(async (dir) => {
    const imports: string[][] = []
    for (const how of [{}, { readAhead: ['sha256'] } as const]) {
      for (const name of ['a', 'b', 'c', 'd', 'e']) writeFileSync(join(dir.path, name), name)
      // "b" vanishes between its lstat and its read, and "d" before its lstat.
      const known = ([name]: readonly string[]) => {
        if (name === 'b') for (const gone of ['b', 'd']) rmSync(join(dir.path, gone))
        return undefined
      }
      imports.push(await importOf(dir.path, { ...how, known, preserve: false }))
    }
    assert.equal(imports[1], imports[0])
    assert.is(imports[0]?.filter((event) => event.startsWith('unread')).length, 2)
  })
)

ahead('a file that changes after the walk has examined it is stored whole, and matches no cached stats', () =>
  inScratch(async (dir) => {
    const path = join(dir.path, 'log')
    writeFileSync(path, 'first')
    let reportedSize: bigint | undefined
    const entries = walkPath(dir.path, {
      ...HOW,
      readAhead: ['sha256'],
      known: () => void appendFileSync(path, ', second'),
      onRead(_, { size }) {
        reportedSize = size
      }
    })
    const { order } = await collect(treeBlocks(entries))
    assert.is(`${order[0]}`, `${cidOf(Buffer.from('first, second'))}`)
    assert.is.not(reportedSize, statSync(path, { bigint: true }).size)
  })
)

ahead.run()
