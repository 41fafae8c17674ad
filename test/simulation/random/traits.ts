/** What a plan contains, so that it can be selected without being played. */
import {
  type Fault,
  type FriendWork,
  hasSleepers,
  type NetworkPlan,
  type Plan,
  type Remedy,
  type Restore,
  type RestoreTarget,
  SCRATCH,
  type Selection,
  type Step,
  type Work
} from './steps.ts'

type Interrupted = NonNullable<Remedy['crash']>['during'] | 'leave'

/** A property of the network, a type of step, or a variant of one. */
export type Trait =
  | NetworkPlan['kind']
  | 'relay-only'
  | 'encrypts'
  | 'sleepers'
  | 'no sleepers'
  | 'full disks'
  | `${NetworkPlan['buckets']} buckets`
  | Fault['type']
  | Work['type']
  | FriendWork['type']
  | Remedy['removal']
  | 'large'
  | 'plain'
  | 'no hidden'
  | NonNullable<Selection['boundary']>
  | `exclude ${NonNullable<Selection['exclude']> | 'nothing'}`
  | `restore ${Restore['flags']}`
  | `delete in ${RestoreTarget}`
  | 'single-copy'
  | 'overlap'
  | `crash in ${Interrupted}`

function traitsOfWork(work: Work): Trait[] {
  const traits: Trait[] = [work.type]
  if ('change' in work && work.change === 'large') traits.push('large')
  if ('name' in work && work.name === SCRATCH) traits.push('single-copy')
  if (work.type === 'backup-documents') traits.push(`exclude ${work.selection.exclude ?? 'nothing'}`)
  if (work.type === 'backup-documents' && !work.selection.hasHidden) traits.push('no hidden')
  if (work.type === 'backup-documents' && work.selection.boundary) traits.push(work.selection.boundary)
  if (work.type === 'restore') traits.push(`restore ${work.flags}`)
  if (work.type === 'restore' && work.flags === '--delete') traits.push(`delete in ${work.target}`)
  return traits
}

function traitsOfStep(step: Step): Trait[] {
  if ('settle' in step) {
    const { removal, crash } = step.settle
    return crash === undefined ? [removal] : [removal, `crash in ${crash.during}`]
  }
  if ('friend' in step) return [step.friend.type]
  if ('fault' in step)
    return step.fault.type === 'leave' && step.fault.crash ? ['leave', 'crash in leave'] : [step.fault.type]
  const { work, strike, beside } = step
  const overlap: Trait[] = beside === undefined ? [] : ['overlap', ...traitsOfWork(beside.work)]
  return [...traitsOfWork(work), ...(strike === undefined ? [] : [strike.type]), ...overlap]
}

export function traitsOf({ network, steps }: Plan): Set<Trait> {
  const traits = new Set<Trait>([network.kind, `${network.buckets} buckets`, ...steps.flatMap(traitsOfStep)])
  if (network.nodes.some(({ capacity }) => capacity === '0')) traits.add('relay-only')
  traits.add(network.encrypts ? 'encrypts' : 'plain')
  if (network.fullPercent !== undefined) traits.add('full disks')
  traits.add(hasSleepers(network) ? 'sleepers' : 'no sleepers')
  return traits
}
