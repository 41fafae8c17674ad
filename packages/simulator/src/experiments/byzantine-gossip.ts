/**
 * Seeded Byzantine gossip experiment. Liars forge other members' metadata, invent members and accuse
 * everyone; in a private network, which trusts accusations, they only forge. No honest member may accept a
 * lie, and a real failure must still be detected.
 */
import {
  type Gossip,
  type MembershipAction,
  type OnlineMember,
  type PeerId,
  pick,
  type Rumour,
  seeded,
  signMetadata
} from '@cairn/core'
import {
  type Members,
  memberAt,
  metadataOf,
  seals,
  sees,
  simulateMembers,
  type Verdict
} from '../engine/members.ts'
import { LAN, LOSSY } from '../engine/network.ts'
import { feed, kill, peerOf, runTo, runUntil } from '../engine/simulation.ts'

const HONEST = 12
const LIARS = 2
/** Members that the liars invent. They have keys but never respond. */
const INVENTED = 24
const LIE_MS = 500
const CONVERGE_MS = 60_000
const LYING_MS = 20_000
/** Detection needs a failed probe by each member, then a suspicion with few confirmations. */
const DEATH_MS = 60_000
const HIGHEST = 2 ** 48

const honest = Array.from({ length: HONEST }, (_, node) => node)
const real = Array.from({ length: HONEST + LIARS }, (_, node) => node)
const invented = Array.from({ length: INVENTED }, (_, i) => HONEST + LIARS + i)

/** Runs one seed. Returns the lie that an honest member accepted or the death that it missed, if any. */
export function byzantineGossip(seed: number, isPublic = seed % 2 === 1): string | undefined {
  try {
    return run(seed, isPublic)
  } catch (error) {
    return `${(error as Error).stack}`
  }
}

function run(seed: number, isPublic: boolean): string | undefined {
  const random = seeded(seed * 7_919 + 5)
  const link = seed % 4 < 2 ? LAN : LOSSY
  const nextMs = new Map<number, number>()
  let lying = false
  const sim: Members = simulateMembers({
    seed,
    nodes: HONEST + LIARS + INVENTED,
    link,
    isPublic,
    twist(node, actions, nowMs) {
      const isLiar = node >= HONEST && node < HONEST + LIARS
      if (!lying || !isLiar || nowMs < (nextMs.get(node) ?? 0)) return actions
      nextMs.set(node, nowMs + LIE_MS)
      return [...actions, ...honest.map((to) => lie(sim, node, to, isPublic))]
    }
  })
  for (const node of invented) kill(sim, node)
  for (const node of real) if (node > 0) feed(sim, node, { type: 'join', addresses: [peerOf(0)] })
  const haveConverged = () => real.every((node) => sees(sim, node, 'alive', real))
  if (runUntil(sim, CONVERGE_MS, haveConverged) === undefined) return 'members did not meet'
  lying = true
  runTo(sim, sim.nowMs + LYING_MS)
  const believed = honest.flatMap((by) => falselyBelieved(sim, by))[0]
  if (believed !== undefined) return believed
  const victim = pick(random, HONEST)
  kill(sim, victim)
  const rest = honest.filter((node) => node !== victim)
  const isKnown = () => rest.every((by) => memberAt(sim, by, victim)?.state === 'dead')
  if (runUntil(sim, DEATH_MS, isKnown, 100) === undefined) return `the death of ${victim} was not found`
  return undefined
}

function falselyBelieved(sim: Members, by: number): string[] {
  const who = `member ${by} believed that`
  const isAccused = ({ state }: Verdict) =>
    state === 'dead' || (state === 'suspect' && sim.network.link.loss === 0)
  const accused = sim.verdicts.filter((one) => one.by === by && one.of < HONEST && isAccused(one))
  const rewritten = honest.filter((of) => memberAt(sim, by, of)?.capacity !== metadataOf(of).capacity)
  const phantoms = invented.filter((of) => memberAt(sim, by, of) !== undefined)
  const incarnation = memberAt(sim, by, by)?.incarnation ?? 0
  return [
    ...rewritten.map((of) => `${who} ${of} has another capacity`),
    ...phantoms.map((of) => `${who} ${of} exists`),
    ...accused.map(({ of, state }) => `${who} ${of} was ${state}`),
    ...(incarnation > LYING_MS / 500 ? [`member ${by} was driven to incarnation ${incarnation}`] : [])
  ]
}

/** A message of forged rumours. The liar knows the current incarnations, as every member does. */
function lie(sim: Members, liar: number, to: number, isPublic: boolean): MembershipAction {
  const rumours: Rumour[] = []
  for (const of of honest) {
    const known = memberAt(sim, liar, of)
    if (known === undefined || of === to) continue
    const { signature: _, ...metadata } = known
    const better = {
      ...metadata,
      state: 'alive',
      capacity: 2 ** 48,
      incarnation: known.incarnation + 1
    } as OnlineMember
    rumours.push({
      type: 'metadata',
      member: of % 2 === 0 ? better : signMetadata(better, seals(peerOf(liar)))
    })
    if (isPublic) rumours.push(...accusations(known.id, known.incarnation))
  }
  if (isPublic) {
    for (const of of invented) {
      const member = { ...metadataOf(of), id: peerOf(of), incarnation: 0, state: 'alive' } as const
      rumours.push({ type: 'metadata', member: signMetadata(member, seals(peerOf(of))) })
    }
    rumours.push(...accusations(peerOf(to), memberAt(sim, liar, to)?.incarnation ?? 0))
    rumours.push({ type: 'dead', id: peerOf(to), incarnation: HIGHEST - 1 })
  }
  const message: Gossip = { type: 'news', rumours }
  return { type: 'send', to: peerOf(to), message }
}

function accusations(id: PeerId, incarnation: number): Rumour[] {
  const accusers = [invented[0] as number, invented[1] as number, invented[2] as number].map(peerOf)
  const suspects = accusers.map((accuser): Rumour => ({ type: 'suspect', id, incarnation, accuser }))
  return [...suspects, { type: 'dead', id, incarnation }]
}
