/**
 * Sybil attacks on a public network, each with the properties that must hold and the rule that defeats it.
 * Each attack must succeed without its rule, or the experiment would prove nothing.
 */
import { order, type PeerId, type PlacementMember, SEAT_RULES, type SeatRules, votersIn } from '@cairn/core'
import {
  type Attack,
  DAY_MS,
  join,
  type Metrics,
  type Setting,
  STEP_MS,
  seatsOfAttackers,
  setOnline,
  simulatePublicNetwork,
  takenBy,
  type World
} from './public-network.ts'

interface Planned {
  readonly name: string
  attack(): Attack
  /** Describes the violated property, if any. */
  broken(world: World, quiet: World): string | undefined
  /** The defence to disable in the control run, where the attack must succeed. */
  readonly without: { rules?: Partial<SeatRules>; rule?: Setting['without'] }
}

/** The attackers join after two days, and act once they have had seats for a few days. */
const ATTACK_START_MS = 2 * DAY_MS
const ACT_MS = ATTACK_START_MS + SEAT_RULES.ageingMs + 4 * DAY_MS
const at = (world: World, ms: number) => world.nowMs > ms - STEP_MS && world.nowMs <= ms

function addAttackers(
  world: World,
  count: number,
  ranges: number,
  name = (i: number) => `attacker-${i}`
): void {
  for (let i = 0; i < count; i++)
    join(world, name(i), { range: `203.0.${i % ranges}.0/24`, capacity: 2 ** 42 })
}

function firstBroken(claims: readonly (readonly [holds: boolean, broken: string])[]): string | undefined {
  return claims.find(([holds]) => !holds)?.[1]
}

const lostNothing = ({ metrics }: World) => [metrics.lost === 0, `${metrics.lost} slots were lost`] as const

/** The number of slots, with their names, for which attackers grind keys. */
const CHOSEN = 4

/** The best three of a thousand ground keys for each chosen slot, which precede the honest members. */
function searched(world: World): string[] {
  return [...world.slots.keys()].slice(0, CHOSEN).flatMap((slot) => {
    const tried = Array.from({ length: 1_000 }, (_, i): PlacementMember => {
      return { id: `searched-${slot}-${i}` as PeerId, weight: 1, zone: undefined }
    })
    return order(slot, tried).slice(0, 3)
  })
}

export const PLANNED: readonly Planned[] = [
  {
    name: '10,000 identities from three address ranges within an hour',
    attack: () => ({ step: (world) => at(world, ATTACK_START_MS) && addAttackers(world, 10_000, 3) }),
    broken: (world, quiet) =>
      firstBroken([
        [seatsOfAttackers(world) <= 12, `they have ${seatsOfAttackers(world)} seats`],
        [takenBy(world).copies <= 0.02, `they hold ${takenBy(world).copies} of the copies`],
        [
          world.metrics.copied <= 1.05 * quiet.metrics.copied,
          `${world.metrics.copied} copies, not ${quiet.metrics.copied}`
        ],
        [
          world.metrics.remembered <= 2 * quiet.metrics.remembered,
          `${world.metrics.remembered} are remembered`
        ],
        lostNothing(world)
      ]),
    without: { rules: { rangeMembers: 1_000 } }
  },
  {
    name: 'members that were made up, each at the address of somebody else',
    attack: () => ({
      step: (world) => {
        if (at(world, ATTACK_START_MS)) for (let i = 0; i < 1_000; i++) join(world, `phantom-${i}`, {})
      }
    }),
    broken: (world) =>
      firstBroken([
        [seatsOfAttackers(world) === 0, `they have ${seatsOfAttackers(world)} seats`],
        [world.holders.newcomers.size < 60, `${world.holders.newcomers.size} newcomers hold copies`]
      ]),
    without: { rule: 'reaching' }
  },
  {
    name: 'three that say they offer 256 TiB',
    attack: () => ({
      step: (world) => {
        if (!at(world, ATTACK_START_MS)) return
        for (let i = 0; i < 3; i++) join(world, `liar-${i}`, { range: `203.0.${i}.0/24`, capacity: 2 ** 48 })
      }
    }),
    broken: (world) =>
      firstBroken([[takenBy(world).copies <= 0.01, `they hold ${takenBy(world).copies} of the copies`]]),
    without: { rules: { startBytes: 2 ** 48 } }
  },
  {
    name: '40 in ten ranges age, vouch for a thousand friends and for nobody else, then drop everything',
    attack: () => ({
      step: (world) => {
        if (at(world, ATTACK_START_MS)) addAttackers(world, 40, 10)
        if (at(world, ACT_MS)) for (let i = 0; i < 1_000; i++) join(world, `friend-${i}`, {})
        if (!at(world, ACT_MS + 5 * DAY_MS)) return
        world.behaves = false
        for (const member of world.members.values()) if (!member.isHonest) setOnline(world, member, false)
      },
      attest: ({ nowMs }, { id, isHonest, range = `the range of ${id}` }) => {
        return nowMs < ACT_MS ? undefined : { range: isHonest ? undefined : range, knownMs: 1_000 * DAY_MS }
      }
    }),
    broken: (world) =>
      firstBroken([
        lostNothing(world),
        [seatsOfAttackers(world) <= 40, `they have ${seatsOfAttackers(world)} seats`],
        [world.metrics.unseated === 0, `honest members lost ${world.metrics.unseated} seats`]
      ]),
    without: { rules: { witnesses: 1 } }
  },
  {
    name: 'they throw away what they promised to keep',
    attack: () => ({
      step: (world) => {
        if (at(world, ATTACK_START_MS)) addAttackers(world, 40, 40)
        if (at(world, ACT_MS)) world.behaves = false
      }
    }),
    broken: (world) =>
      firstBroken([
        lostNothing(world),
        [world.metrics.lastLetGo === 0, 'the last honest copy was deleted'],
        [seatsOfAttackers(world) === 0, `they still have ${seatsOfAttackers(world)} seats`]
      ]),
    without: { rule: 'audits' }
  },
  {
    name: 'keys searched for some slots: they keep nothing, and friends answer audits for them',
    attack: () => ({
      hasFriends: true,
      step: (world) => {
        if (at(world, ATTACK_START_MS)) {
          const names = searched(world)
          addAttackers(world, names.length, names.length, (i) => names[i] as string)
        }
        if (at(world, ACT_MS)) world.behaves = false
      }
    }),
    broken: (world) =>
      firstBroken([
        lostNothing(world),
        [world.metrics.lastLetGo === 0, 'the last honest copy was deleted'],
        [takenBy(world).all === 0, 'they hold all copies of a slot'],
        [[...world.slots.keys()].every((slot) => areHonest(world, slot)), 'they decide on a name']
      ]),
    without: { rule: 'elders' }
  },
  {
    name: 'deaths in waves, so that the dead keep their places',
    attack: () => ({
      step: (world) => {
        if (at(world, ATTACK_START_MS)) addAttackers(world, 80, 20)
        if (world.nowMs < ACT_MS) return
        const isUp = (world.nowMs / STEP_MS) % 2 === 0
        for (const member of world.members.values()) if (!member.isHonest) setOnline(world, member, isUp)
      }
    }),
    broken: ({ metrics }) =>
      firstBroken([[metrics.braked <= 1, `only last copies were repaired, ${metrics.braked} times`]]),
    without: { rules: { startBytes: 2 ** 48, rangeBytes: 2 ** 48 } }
  }
]

/** Whether honest members are a majority of the voters of a slot's names. */
function areHonest({ holders, members }: World, slot: number): boolean {
  const voters = votersIn(holders, slot, 5)
  return voters.filter((id) => members.get(id)?.isHonest).length > voters.length / 2
}

/** The metrics of an attack, and the violated property, if any. */
export interface Tried extends Metrics {
  name: string
  /** The fraction of replicas that attackers hold, and of slots whose replicas they all hold. */
  copies: number
  all: number
  seats: number
  broken: string | undefined
}

type Size = Pick<Setting, 'seed' | 'days' | 'honest' | 'slots' | 'isBehindNat'>

export function quietNetwork(size: Size): World {
  return simulatePublicNetwork({ ...size, rules: SEAT_RULES, attack: {} })
}

/** @param isComplete true to enable all defences, false to disable the one that stops this attack */
export function tryAttack(
  planned: Planned,
  size: Size,
  { quiet, isComplete }: { quiet: World; isComplete: boolean }
): Tried {
  const { name, without } = planned
  const rules = { ...SEAT_RULES, ...(isComplete ? {} : without.rules) }
  const rule = isComplete ? undefined : without.rule
  const world = simulatePublicNetwork({ ...size, rules, attack: planned.attack(), without: rule })
  const metrics = { ...world.metrics, ...takenBy(world), seats: seatsOfAttackers(world) }
  return { name, ...metrics, broken: planned.broken(world, quiet) }
}
