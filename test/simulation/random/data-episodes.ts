/** The episodes whose danger lies in the order of the user's commands, rather than in a failing machine. */
import { DAY, HOUR } from '../scenario/simulate.ts'
import {
  CHANGES,
  COLLECTION,
  doWork,
  type Episode,
  fault,
  MORNING,
  OVERLAP_GAPS_MS,
  PINS,
  retryOf,
  UNNAMED_PUT
} from './episode-parts.ts'
import { FOLDERS, KEYS, type Work } from './steps.ts'

const PHOTOS = FOLDERS[0]!
const REMOVAL: Work = { type: 'remove', name: PHOTOS }
const GC: Work = { type: 'gc-everywhere' }
const OBJECT_BYTES = 40_000

/** The pairs of commands that overlap. Each pair shares a name or blocks. */
const OVERLAPS: readonly (readonly [Work, Work])[] = [
  [
    { type: 'put', name: PHOTOS, change: 'edits' },
    { type: 'put', name: PHOTOS, change: 'one-file' }
  ],
  [{ type: 'put', name: PHOTOS, change: 'edits' }, REMOVAL],
  [{ type: 'put', name: PHOTOS, change: 'revert' }, GC],
  [{ type: 'backup', change: 'revert' }, GC],
  [{ type: 'rollback', name: PHOTOS }, GC],
  [{ type: 'pin', name: PHOTOS }, REMOVAL],
  [{ type: 'share', name: PHOTOS }, REMOVAL]
]

/** Versions replace each other until the first is collected. The user may pin one, or return to one. */
export const turnover: Episode = ({ random }) => {
  const { pick } = random
  const change = doWork(pick(CHANGES), 'any')
  return [
    ...pick([[], [doWork(pick(PINS), 'any')]]),
    change,
    change,
    ...COLLECTION,
    ...pick([[], [doWork({ type: 'raise-keep', name: FOLDERS[0]! }, 'any')]]),
    ...retryOf(change, 'revert')
  ]
}

/** The others undo a laptop's work while it is off. It repeats that work before it reconnects. */
export const staleLaptop: Episode = ({ random, work }) => {
  const writes = [doWork(UNNAMED_PUT), ...work('this', 0, 1)]
  return [
    ...writes,
    fault({ type: 'go-away' }),
    doWork({ type: 'unpin' }, 'any'),
    ...work('any', 0, 1),
    fault({ type: 'jump', ms: random.pick([HOUR, 9 * DAY]) }),
    fault({ type: 'start-offline' }),
    ...writes.flatMap((step) => retryOf(step)),
    MORNING,
    ...COLLECTION
  ]
}

/** Two machines of one person use one backup. */
export const twoMachines: Episode = ({ random, work }) => [
  ...random.pick([[], [doWork({ type: 'backup-elsewhere' })]]),
  doWork({ type: 'backup-race', afterMs: random.pick(OVERLAP_GAPS_MS) }),
  ...work('any', 1, 2)
]

/** Two commands run at once, after enough changes that some blocks wait to be collected. */
export const overlap: Episode = ({ random }) => {
  const [first, work] = random.pick(OVERLAPS)
  const change = doWork(CHANGES[first.type === 'backup' ? 1 : 0]!, 'any')
  const beside = { work, afterMs: random.pick(OVERLAP_GAPS_MS) }
  return [change, change, { work: first, beside, on: 'any' }, ...COLLECTION]
}

/** The user changes or removes a name, and returns to its earlier state before or after a collection. */
export const revision: Episode = ({ random: { pick } }) => [
  doWork(pick([CHANGES[0]!, REMOVAL]), 'any'),
  ...pick([[], COLLECTION]),
  doWork({ type: 'rollback', name: PHOTOS }, 'any')
]

/** The user removes an object or the backup, works on, and may want it back. */
export const secondThoughts: Episode = ({ random: { pick }, network, work }) => {
  const key = pick(KEYS.slice(0, 2))
  const removals: Work[] = [
    { type: 'trash', key },
    { type: 'trash-for-long', key },
    { type: 'trash-name', name: PHOTOS }
  ]
  if (network.kind !== 'public') removals.push({ type: 'trash-backup' })
  const ending = doWork({ type: pick(['untrash', 'untrash-into', 'purge']) }, 'any')
  return [doWork(pick(removals), 'any'), ...work('any', 0, 2), ...COLLECTION, ...pick([[], [ending]])]
}

/** A key gets two versions, and one of them is hidden or deleted, unless it is locked. */
export const versionHistory: Episode = ({ random: { pick } }) => {
  const key = pick(KEYS)
  const steps: Work[] = [
    { type: pick(['s3-version', 's3-lock']), key, bytes: OBJECT_BYTES },
    { type: 's3-version', key, bytes: OBJECT_BYTES },
    { type: 's3-delete-locked' },
    pick<Work>([{ type: 's3-delete-marker', key }, { type: 's3-delete-version' }])
  ]
  return steps.map((step) => doWork(step, 'any'))
}

/** Two machines of one person create a bucket of one name, and write to it. */
export const siblingBuckets: Episode = ({ work }) => [
  doWork({ type: 'bucket-elsewhere' }),
  ...work('any', 1, 2)
]

export const fullQuota: Episode = ({ work }) => [
  doWork({ type: 'fill-quota' }),
  ...CHANGES.map((change) => doWork(change)),
  ...work('any', 1, 2),
  doWork({ type: 'free-quota' })
]
