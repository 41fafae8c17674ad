/** The episodes of sleepers and full disks. Each begins in a HEALTHY network, so that all checks apply. */
import { DAY, MINUTE } from '../scenario/simulate.ts'
import { DEPARTURES, doWork, type Episode, fault, HEALTHY, MORNING, settle } from './episode-parts.ts'
import { BACKUP, FOLDERS, SLEEP_DAYS } from './steps.ts'

const NEW_STATE = doWork({ type: 'backup', change: 'one-file' })
const STATUS = doWork({ type: 'status' })
const READS = [BACKUP, FOLDERS[0]!].map((name) => doWork({ type: 'get', name }))

/** Several nodes sleep for a day or two while one works, and a node restarts meanwhile. */
export const weekend: Episode = ({ random: { pick }, network, work }) => [
  HEALTHY,
  fault({ type: 'fall-asleep', by: pick(DEPARTURES), count: pick([2, 3, network.nodes.length]) }),
  NEW_STATE,
  ...work('this', 1, 2),
  fault({ type: 'jump', ms: pick([1, 2]) * DAY }),
  { fault: { type: 'reboot' }, on: pick(['first', 'this', 'any']) },
  ...READS,
  NEW_STATE,
  STATUS,
  MORNING
]

/** Three laptops take turns beside the first node, and never meet. */
export const shifts: Episode = ({ random: { pick }, work }) => {
  const turn = (laptop: number) => fault({ type: 'take-turn', by: pick(DEPARTURES), laptop })
  const visits = [turn(1), ...work('this', 0, 1), turn(2)]
  return [
    HEALTHY,
    turn(0),
    NEW_STATE,
    ...work('this', 0, 2),
    ...visits,
    turn(0),
    STATUS,
    ...READS,
    NEW_STATE,
    MORNING
  ]
}

/** A sleeper's time passes, or it is forgotten. It returns all the same. */
export const overstay: Episode = ({ random: { pick }, work }) => [
  HEALTHY,
  fault({ type: 'fall-asleep', by: pick(DEPARTURES), count: pick([1, 1, 2]) }),
  ...work('this', 0, 2),
  fault({ type: pick(['oversleep', 'forget-sleeper']) }),
  doWork({ type: 'backup', change: pick(['none', 'one-file']) }),
  STATUS,
  MORNING
]

/** A sleeper returns without some of the copies that it has confirmed, and others go to sleep. */
export const amnesia: Episode = ({ random, work }) => {
  const departure = fault({ type: 'go-away' })
  const loss = random.pick([
    [departure, fault({ type: 'lose-store' })],
    [
      fault({ type: 'snapshot' }),
      ...work('any', 1, 2),
      NEW_STATE,
      departure,
      fault({ type: 'restore-snapshot' })
    ]
  ])
  return [
    HEALTHY,
    ...loss,
    ...work('any', 0, 2),
    fault({ type: 'fall-asleep', by: 'shut-down', count: random.pick([0, 1, 2]) }),
    fault({ type: 'wake' }),
    STATUS,
    doWork({ type: 'backup', change: 'none' }),
    settle(random)
  ]
}

/** Nodes stay away until they count as gone, and repair takes all the space that it may. */
export const crowdedHoliday: Episode = ({ random: { pick }, work }) => [
  HEALTHY,
  fault({ type: 'fall-asleep', by: pick(DEPARTURES), count: pick([1, 1, 2]) }),
  fault({ type: 'jump', ms: (SLEEP_DAYS + 1) * DAY }),
  fault({ type: 'sleep', ms: MINUTE }),
  ...work('this', 1, 2),
  MORNING,
  doWork({ type: 'await-space' })
]
