// limit: 120 s
// beside others
/**
 * Unreadable sectors (EIO) in one segment. The store still opens, rebuilds, scrubs and compacts, and loses at
 * most that segment's data. strace injects the errors into a child process that runs this same file.
 */
import { execFileSync } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type DiskStore, openStore } from '@cairn/store'
import { sampleBlock, sampleClaim } from '@cairn/store/contract'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hasStrace } from '../support/strace.ts'

const CAPACITY_BYTES = 32 * 1024 * 1024
/** The minimum segment size. The blocks fill more than two segments. */
const SEGMENT_BYTES = 4 * 1024 * 1024
const BLOCKS = Array.from({ length: 70 }, (_, i) => sampleBlock(i, i % 2 === 0 ? 300_000 : 9_000))

const [work, directory = ''] = process.argv.slice(2)

const WORKS: Record<string, (store: DiskStore) => Promise<void>> = {
  open: async () => undefined,
  rebuild: async () => undefined,
  scrub: async (store) => {
    await store.scrubNow()
    const { verified, total } = store.scrubStatus()
    assert.ok(total - verified < SEGMENT_BYTES, 'all is read but what it wrote itself')
  },
  compact: async (store) => {
    await store.delete(BLOCKS.filter((_, i) => i % 4 === 0).map(({ key }) => key))
    await store.compactNow()
  }
}

/** Runs one operation and prints which blocks remain. */
async function use(name: string): Promise<void> {
  const store = await openStore({ directory, capacity: CAPACITY_BYTES, rebuild: name === 'rebuild' })
  await WORKS[name]?.(store)
  const held = await Promise.all(BLOCKS.map(async ({ key }) => (await store.get(key)) !== undefined))
  await store.close()
  console.log(JSON.stringify(held))
}

/** One in `every` reads fails. If only some do, the order of the retries decides which blocks are lost. */
const CASES = [{ name: 'open', every: 1 }, ...Object.keys(WORKS).map((name) => ({ name, every: 2 }))]

/** Runs the child with reads of the first segment failing. */
function onBadSectors(store: string, name: string, every: number): boolean[] {
  const path = ['-P', join(store, '00000001.car')]
  const inject = ['-e', 'trace=pread64', '-e', `inject=pread64:error=EIO:when=1+${every}`]
  const child = [process.execPath, ...process.execArgv, fileURLToPath(import.meta.url), name, store]
  // One pool thread, because strace counts calls per thread.
  const env = { ...process.env, UV_THREADPOOL_SIZE: '1' }
  return JSON.parse(
    execFileSync('strace', ['-f', '-qq', '-o', `${store}.trace`, ...path, ...inject, ...child], {
      env,
      encoding: 'utf8'
    })
  ) as boolean[]
}

function tests(): void {
  const sectors = suite('a segment with sectors that cannot be read')
  if (!hasStrace()) console.log('SKIPPED: sectors that cannot be read need strace that may trace')
  for (const { name, every } of hasStrace() ? CASES : []) {
    sectors(`does not prevent the store's ${name}, if one read in ${every} fails`, async () => {
      const store = await mkdtemp(join(tmpdir(), 'cairn-sectors-'))
      try {
        const opened = await openStore({ directory: store, capacity: CAPACITY_BYTES })
        for (const block of BLOCKS) await opened.put([{ ...block, claims: [sampleClaim('01')] }])
        await opened.close()
        const held = onBadSectors(store, name, every)
        const elsewhere = held.slice(40).filter((_, i) => name !== 'compact' || i % 4 !== 0)
        assert.ok(elsewhere.every(Boolean), 'what lies in other segments is there')
        assert.match(await readFile(`${store}.trace`, 'utf8'), 'INJECTED')
        if (every === 1) assert.not(held.slice(0, 20).includes(true), 'unreadable blocks count as absent')
      } finally {
        for (const path of [store, `${store}.trace`]) await rm(path, { recursive: true, force: true })
      }
    })
  }
  sectors.run()
}

if (work === undefined) tests()
else await use(work)
