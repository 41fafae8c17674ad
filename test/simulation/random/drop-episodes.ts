/** The episode in which removed pins are dropped while a node, or its snapshot, still has them. */
import { DAY } from '../scenario/simulate.ts'
import {
  COLLECTION,
  doWork,
  type Episode,
  fault,
  HEALTHY,
  MORNING,
  PAUSE,
  PINS,
  retryOf,
  UNNAMED_PUT
} from './episode-parts.ts'

export const droppedPins: Episode = ({ random }) => {
  const { pick } = random
  const pins = [doWork(pick(PINS)), doWork(UNNAMED_PUT)]
  const again = pins.flatMap((step) => retryOf(step))
  const [before, after] = pick([
    [fault({ type: 'snapshot' }), [fault({ type: 'restore-snapshot' })]],
    [fault({ type: 'go-away' }), []],
    [fault({ type: 'go-away' }), [fault({ type: 'start-offline' }), ...again]]
  ] as const)
  return [
    HEALTHY,
    ...pins,
    before,
    ...pins.map(() => doWork({ type: 'unpin' }, 'any')),
    fault({ type: 'jump', ms: pick([2, 9]) * DAY }),
    PAUSE,
    ...pick([[], again.map((step) => ({ ...step, on: 'any' as const }))]),
    ...after,
    MORNING,
    ...COLLECTION
  ]
}
