/** The episodes around commands that delete or replace data, in the store or on the user's disk. */
import type { Random } from '../machine/random.ts'
import { DAY, HOUR, MINUTE } from '../scenario/simulate.ts'
import {
  COLLECTION,
  DEPARTURES,
  type Draws,
  doWork,
  type Episode,
  fault,
  HEALTHY,
  MORNING,
  PAUSE,
  type Placed,
  settle,
  timedCrash
} from './episode-parts.ts'
import {
  type FriendWork,
  hasSleepers,
  type NetworkPlan,
  type Restore,
  type Selection,
  SHARED
} from './steps.ts'
import type { Weighted } from './weighted.ts'

const EVERYTHING: Selection = { hasHidden: true, exclude: '*.tmp' }
const NEW_FILES = doWork({ type: 'add-files' })
const COUNT = doWork({ type: 'count-copies' })
const READING = [MORNING, HEALTHY, doWork({ type: 'read-documents' })]

const friend = (type: FriendWork['type']): Placed => ({ friend: { type }, on: 'first' })
const backUp = (selection = EVERYTHING): Placed[] => [
  NEW_FILES,
  doWork({ type: 'backup-documents', selection })
]

function drawSelection({ pick }: Random): Selection {
  return {
    hasHidden: pick([true, false]),
    exclude: pick(['videos', 'videos', '*.tmp', undefined]),
    boundary: pick(['exclude-caches', 'one-file-system', undefined, undefined])
  }
}

function drawRestore({ pick }: Random): Placed {
  const restore: Restore = {
    type: 'restore',
    state: pick(['oldest', 'newest', 'newest']),
    target: pick(['own', 'own', 'own', 'own', 'own part', 'parent', 'above part', 'copy']),
    flags: pick(['', '--force', '--delete --yes', '--delete', '--delete', '--delete', '--delete', '--delete'])
  }
  return doWork(restore)
}

/** All other laptops go off at once, so names may lose their quorum. */
function othersAsleep({ random, network }: Draws): Placed {
  return fault({ type: 'fall-asleep', by: random.pick(DEPARTURES), count: network.nodes.length })
}

/** This node is alone, or has only the first node. */
function isolation(draws: Draws): Placed[] {
  return draws.random.pick([
    [othersAsleep(draws)],
    [fault({ type: 'cut-line' }), PAUSE],
    [fault({ type: 'night' })]
  ])
}

/**
 * The selection changes between the runs and after them, and then states are restored over the user's
 * files.
 */
const restores: Episode = (draws) => {
  const { random } = draws
  const { pick } = random
  const ignore = () => pick([[], [doWork({ type: 'ignore', pattern: pick(['build', '*.tmp']) })]])
  const mount = () => pick([[], [], [doWork({ type: pick(['mount', 'unmount', 'plug-in']) })]])
  const run = () => [
    NEW_FILES,
    ...ignore(),
    ...mount(),
    doWork({ type: 'backup-documents', selection: drawSelection(random) })
  ]
  const restore = () => [NEW_FILES, ...ignore(), ...mount(), drawRestore(random)]
  return [
    ...pick([[], [HEALTHY]]),
    ...run(),
    ...pick([[], isolation(draws)]),
    ...run(),
    ...restore(),
    ...restore(),
    MORNING,
    ...restore(),
    ...READING
  ]
}

/** A disk is absent for more runs than retention keeps. Some of them cannot fetch its files. */
const absentDisk: Episode = (draws) => {
  const { pick } = draws.random
  const runs = (count: number) => Array.from({ length: count }, () => backUp()).flat()
  return [
    HEALTHY,
    // Among friends the first state is locked, and so outlasts its retention.
    ...backUp(),
    doWork({ type: 'mount' }),
    ...backUp(),
    doWork({ type: 'unmount' }),
    // The node would otherwise have the folders of the disk in its memory.
    fault({ type: 'reboot' }),
    ...isolation(draws),
    ...runs(pick([1, 2, 2, 4])),
    MORNING,
    ...runs(3),
    ...READING,
    ...pick([[], [doWork({ type: 'mount' })]]),
    drawRestore(draws.random)
  ]
}

/**
 * A folder is removed from all states: by day, while the others sleep, or with a crash. The user repeats
 * that.
 */
const rewrite: Episode = (draws) => {
  const { random } = draws
  const command = doWork({ type: 'rewrite' })
  const attempt = random.pick<Placed[]>([
    [command],
    [othersAsleep(draws), command, COUNT],
    [fault({ type: 'night' }), command, COUNT],
    [{ ...command, strike: { ...timedCrash(random), victim: random.pick(['this', 'next']) } }]
  ])
  const ending = random.pick([
    [fault({ type: 'lose-disk' }), settle(random)],
    [...READING, command, drawRestore(random), ...backUp(), ...COLLECTION],
    [MORNING, ...backUp(drawSelection(random)), drawRestore(random), ...COLLECTION]
  ])
  const runs = [backUp(drawSelection(random)), backUp(), backUp()]
  return [HEALTHY, ...runs.flat(), PAUSE, ...attempt, ...ending, ...READING]
}

/**
 * The user stores what a friend has stored, and is off while that friend removes it. Or the user removes
 * it.
 */
const sharedContent: Episode = (draws) => {
  const { pick } = draws.random
  return [
    HEALTHY,
    friend('friend-stores'),
    PAUSE,
    ...pick([[], [othersAsleep(draws)], [othersAsleep(draws)]]),
    doWork({ type: 'put-shared' }),
    COUNT,
    doWork({ type: 'status' }),
    ...pick([
      [fault({ type: 'change-shift' }), friend('friend-removes')],
      [friend('friend-removes')],
      [doWork({ type: 'remove', name: SHARED })]
    ]),
    friend('friend-collects'),
    MORNING
  ]
}

/** Content is removed and collected, and stored again at night. Another node then judges its copies. */
const storedAgain: Episode = (draws) => {
  const put = doWork({ type: 'put-unnamed', change: 'none' })
  return [
    HEALTHY,
    put,
    PAUSE,
    doWork({ type: 'unpin' }),
    ...COLLECTION,
    othersAsleep(draws),
    put,
    COUNT,
    PAUSE,
    fault({ type: 'take-turn', by: 'shut-down', laptop: 1 }),
    friend('friend-asks'),
    MORNING
  ]
}

/**
 * The backup is removed, so only its locks retain it. A clock goes wrong, a friend lifts them, or the user
 * restores it.
 */
const lockedBackup: Episode = ({ random: { pick }, work }) => {
  const ms = pick([-30, 15, 30, 30, 400]) * DAY
  const excursion: Placed = {
    fault: { type: 'clock-excursion', ms, restarts: pick([true, false]) },
    on: 'any'
  }
  return [
    HEALTHY,
    ...pick([[], [], [doWork({ type: 'unlock' }), ...work('this', 1, 1)]]),
    doWork({ type: pick(['remove-backup', 'remove-backup', 'trash-backup']) }),
    fault({ type: 'jump', ms: pick([20 * MINUTE, 12 * HOUR]) }),
    pick([excursion, excursion, doWork({ type: 'unlock' }), fault({ type: 'restore-in-turns' })]),
    ...COLLECTION
  ]
}

const newKeys: Episode = ({ random, work }) => [
  HEALTHY,
  fault({ type: 'replace-key', of: random.pick(['owner', 'owner', 'friend']) }),
  ...work('any', 0, 1),
  settle(random)
]

export function destructiveEpisodesOf(network: NetworkPlan): Weighted<Episode> {
  const amongFriends: Weighted<Episode> = [
    [6, sharedContent],
    [6, lockedBackup],
    [3, newKeys]
  ]
  return [
    [4, restores],
    // With few nodes, each has a copy of everything.
    [network.nodes.length > 3 ? 3 : 1, absentDisk],
    [3, rewrite],
    [hasSleepers(network) ? 3 : 0, storedAgain],
    ...(network.kind === 'friends' ? amongFriends : [])
  ]
}
