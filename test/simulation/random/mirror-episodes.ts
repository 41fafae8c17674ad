/** The episodes with a mirror. One follows the other episodes of some plans. */
import { doWork, type Episode, fault, HEALTHY, type Placed, settle } from './episode-parts.ts'
import { BUCKET, FOLDERS, type NetworkPlan, SCRATCH } from './steps.ts'
import type { Weighted } from './weighted.ts'

const FOLDER = FOLDERS[0]!
const REMOVAL: Placed = { fault: { type: 'remove-mirror' }, on: 'first' }
const put = (name: string, on: Placed['on']): Placed => doWork({ type: 'put', name, change: 'one-file' }, on)
const addMirror = (name: string, on: Placed['on']): Placed => ({ fault: { type: 'add-mirror', name }, on })

/** The mirror is cut off, may miss an update, and is promoted. Both sides then write. */
const failover: Episode = ({ random, network, work }) => {
  const name = random.pick(network.buckets === 'none' ? [FOLDER] : [FOLDER, BUCKET])
  const update = (on: Placed['on']): Placed =>
    name === BUCKET
      ? doWork({ type: 's3-put', key: 'k0', bytes: random.pick([2_000, 140_000]) }, on)
      : put(name, on)
  return [
    HEALTHY,
    update('any'),
    addMirror(name, 'this'),
    ...work('any', 0, 2),
    update('any'),
    fault({ type: 'cut-mirror' }),
    ...random.pick([[], [update('first')]]),
    fault({ type: 'promote' }),
    update('this'),
    ...work('any', 0, 2),
    ...random.pick([[], [update('first')]]),
    REMOVAL,
    settle(random)
  ]
}

/** The mirror becomes a name of its own, by day or while most machines are off. */
const copy: Episode = ({ random, work }) => [
  HEALTHY,
  put(FOLDER, 'any'),
  addMirror(FOLDER, 'this'),
  ...work('any', 1, 2),
  ...random.pick([[], [fault({ type: 'night' })]]),
  fault({ type: 'promote-copy' }),
  doWork({ type: 'remove', name: FOLDER }),
  REMOVAL,
  settle(random)
]

/** A name with a single copy loses blocks, which its mirror still has. They must outlive the mirror. */
const rescue: Episode = ({ random }) => [
  HEALTHY,
  put(SCRATCH, 'any'),
  addMirror(SCRATCH, 'first'),
  fault({ type: 'lose-disk' }),
  settle(random),
  REMOVAL,
  doWork({ type: 'gc-everywhere' })
]

/** Only a private network has several nodes that write. */
export function mirrorEpisodesOf({ kind }: NetworkPlan): Weighted<Episode> {
  if (kind !== 'private') return [[1, copy]]
  return [
    [4, failover],
    [1, copy],
    [1, rescue]
  ]
}
