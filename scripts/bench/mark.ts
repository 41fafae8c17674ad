/**
 * Cost of the mark, the walk of all retained trees that precedes a deletion: on a large store, on a busy
 * bucket, and in bytes between friends. The nodes are real processes with default settings. Linux only.
 *
 * Run: npm run bench -- mark [--only store,bucket,friends] [--homes DIR]
 *   store:   [--blocks 2000000] [--garbage 262144]
 *   bucket:  [--objects 1000000] [--minutes 20] [--rate 10] [--now]
 *   friends: [--files 700,2800] [--change 0.001]
 * With `--homes`, the filled stores and the bucket stay in that directory, and a later run uses them again.
 */
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MARK_CANDIDATES_MAX } from '@cairn/core'
import { flagsOf } from './flags.ts'
import { measureBucket } from './mark/bucket.ts'
import { measureFriends } from './mark/friends.ts'
import { measureStores } from './mark/store.ts'

const { only, homes, blocks, garbage, objects, minutes, rate, now, files, change } = flagsOf({
  only: 'store,bucket,friends',
  homes: undefined,
  blocks: 2_000_000,
  garbage: MARK_CANDIDATES_MAX,
  objects: 1_000_000,
  minutes: 20,
  rate: 10,
  now: false,
  files: '700,2800',
  change: 0.001
})
const sizes = files.split(',').map(Number)
const PARTS: Readonly<Record<string, (directory: string) => Promise<void>>> = {
  store: (directory) => measureStores({ directory, blocks, garbage }),
  bucket: (directory) => measureBucket({ directory, objects, minutes, rate, now }),
  friends: (directory) => measureFriends({ directory, sizes, change })
}

const parts = only.split(',')
if (!parts.every((part) => Object.hasOwn(PARTS, part)))
  throw new Error(`--only takes some of ${Object.keys(PARTS)}`)
if (![blocks, objects, ...sizes].every((count) => Number.isSafeInteger(count) && count > 0))
  throw new Error('--blocks, --objects and --files take whole numbers above 0')
if (!(Number.isSafeInteger(garbage) && garbage >= 0 && minutes >= 0 && rate > 0 && change > 0 && change <= 1))
  throw new Error(
    '--garbage and --minutes must be at least 0, --rate above 0, and --change above 0 and at most 1'
  )

const directory = homes ?? (await mkdtemp(join(tmpdir(), 'cairn-bench-')))
await mkdir(directory, { recursive: true })
try {
  for (const part of parts) await PARTS[part]?.(directory)
} finally {
  if (homes === undefined) await rm(directory, { recursive: true, force: true, maxRetries: 5 })
}
