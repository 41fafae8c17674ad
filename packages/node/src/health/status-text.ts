/** The one-line reason in `status`: the state of replication, and what repair is doing or waiting for. */
import {
  counted,
  isFullEverywhere,
  isOnline,
  isPeerOnline,
  type Member,
  members,
  type PeerId,
  repairPausedFor,
  sleepingStoringMembers,
  tableWarnings,
  takersIn
} from '@cairn/core'
import type { Verdict } from '../api/node.ts'
import { offlineNodes } from '../shell/node-list.ts'
import { namesOf, newcomersOf } from '../shell/peer-names.ts'
import type { Shell } from '../shell/shell.ts'
import { goneNodes, sleepingNodes } from './absent-nodes.ts'

export type StatusTextDeps = Pick<Shell, 'core' | 'home' | 'id' | 'nameOf' | 'network' | 'transport'>

export interface ReasonInput {
  verdict: Verdict
  wanted: number
  /** Fully replicated blocks whose own replication factor is lower. */
  fewer?: number
  /** Under-replicated blocks. */
  short: number
  /** The most copies that one of them has. It reaches `wanted` if its name asks for more. */
  copiesMax?: number
  silent: readonly PeerId[]
  /** The nodes that are fetching the missing copies. */
  lagging?: readonly PeerId[] | undefined
  /** The nodes that do not fetch them, because they keep their last space for new data. */
  deferring?: readonly PeerId[] | undefined
  /** The blocks that only sleepers have. Undefined if the count has left out the sleepers. */
  unavailable?: { blocks: number } | undefined
}

export function reasonOf(shell: StatusTextDeps, input: ReasonInput): string {
  return replicationText(shell, input) + sleepersText(shell, input.unavailable)
}

function sleepersText(shell: StatusTextDeps, unavailable: ReasonInput['unavailable']): string {
  const sleepers = sleepingNodes(shell)
  if (sleepers.length === 0) return ''
  const text = `; asleep: ${namesOf(shell, sleepers)}`
  if (sleepingStoringMembers(shell.core.holders).length === 0) return text
  if (unavailable === undefined) return `${text}, whose copies count only once all online nodes have reported`
  if (unavailable.blocks === 0) return text
  const until = sleepers.length === 1 ? 'it wakes' : 'they wake'
  return `${text}; ${counted(unavailable.blocks, 'block')} cannot be read until ${until}`
}

function replicationText(
  shell: StatusTextDeps,
  { verdict, wanted, fewer, short, copiesMax = 0, silent, lagging = [], deferring = [] }: ReasonInput
): string {
  const sleepers = sleepingStoringMembers(shell.core.holders)
  const eligible = membersInPlacement(shell)
  const caveat = silentText(shell, silent)
  const blocks = counted(short, 'block')
  if (eligible.length < wanted) {
    const newcomers = newcomersOf(shell)
    const need = wanted === 1 ? '1 copy needs 1 node' : `${wanted} copies need ${wanted} nodes`
    const [is, has] = eligible.length === 1 ? ['is', 'has'] : ['are', 'have']
    const present = sleepers.length === 0 ? 'online' : 'online or asleep'
    const wait =
      newcomers.length === 0
        ? `${need}, and ${eligible.length} ${is} ${present}: ` +
          `${blocks} to copy once a node joins or comes back`
        : `${need} with a seat, and ${eligible.length} ${has} one: ${blocks} to copy once a new node ` +
          `gets one (${namesOf(shell, newcomers)})`
    return `${wait}${offlineText(shell, UNCOUNTED_HINT)}${caveat}`
  }
  if (verdict === 'healthy') {
    const zones = zonesText(eligible, wanted)
    return `every block has ${copiesText(wanted, fewer)}${zones}${offlineText(shell)}${caveat}`
  }
  if (short === 0) return `no block is known to have fewer than ${counted(wanted, 'copy', 'copies')}${caveat}`
  if (copiesMax >= eligible.length) {
    const cause = `a name or pin asks for more copies than there are nodes (${eligible.length})`
    return `${blocks} to copy once a node joins or comes back: ${cause}${offlineText(shell)}${caveat}`
  }
  const { holders } = shell.core
  const writable = takersIn(holders).length + sleepers.filter((id) => !holders.standing.get(id)?.full).length
  if (writable < wanted) {
    const full = eligible.length - writable
    const cause = `${full} of ${eligible.length} nodes are full or have no writable disk`
    return `${blocks} to copy once there is free space: ${cause}${caveat}`
  }
  const reserved = `the rest of the space on ${namesOf(shell, deferring)} is kept for new data`
  if (deferring.length > 0 && lagging.length === 0)
    return `${blocks} to copy once there is free space: ${reserved}${offlineText(shell)}${caveat}`
  const pause = repairPausedFor(shell.core)
  if (pause !== undefined) return `${circuitBreakerText(pause, short, wanted)}${caveat}`
  const { forgotten } = shell.home
  const all = members(shell.core.membership)
  const dead = all.filter(
    (one) => one.state === 'dead' && !forgotten.has(one) && !holders.maySleep.has(one.id)
  )
  const why = dead.length === 0 ? '' : ` since ${dead.map(({ id }) => shell.nameOf(id)).join(', ')} died`
  const shortage = copiesMax < wanted ? `fewer than ${wanted} copies` : 'fewer copies than were requested'
  const by = dead.length > 0 || lagging.length === 0 ? '' : ` by ${namesOf(shell, lagging)}`
  const progress =
    sleepers.length === 0 ? `being fetched${by}` : 'their holders fetch them whenever they are online'
  const waiting = deferring.length === 0 ? '' : `; some wait for free space, because ${reserved}`
  return `${blocks} with ${shortage}${why}; ${progress}${waiting}${caveat}`
}

/** The addition to a reason while no put can succeed, or a limit is near. */
export function limitsText({ core, claimer }: StatusTextDeps & Pick<Shell, 'claimer'>): string {
  const full = 'new data cannot be stored, because every online node is full: remove data, or add space'
  const limits = tableWarnings(core.refs.table, claimer.id)
  const warnings = isFullEverywhere(core.holders) ? [full, ...limits] : limits
  return warnings.map((warning) => `; ${warning}`).join('')
}

/** `3 copies, except 4 that were stored with fewer` */
function copiesText(wanted: number, fewer = 0): string {
  const copies = counted(wanted, 'copy', 'copies')
  return fewer === 0
    ? copies
    : `${copies}, except ${fewer} that ${fewer === 1 ? 'was' : 'were'} stored with fewer`
}

interface DagCounts extends Pick<ReasonInput, 'silent'> {
  blocks: number
  /** Blocks without a copy. */
  lost: number
}

/** The reason for a DAG that has blocks without a copy. */
export function missingBlocksReason(shell: StatusTextDeps, { blocks, lost, silent }: DagCounts): string {
  const caveat = silentText(shell, silent)
  const offline = offlineNodes(shell)
  const offlineSuffix = offline.length === 0 ? '' : `; offline, and may have it: ${namesOf(shell, offline)}`
  if (lost === 1 && blocks === 1) {
    const why = offline.length === 0 ? ': it was never stored here, or was collected, or is lost' : ' now'
    return `no node has it${why}${offlineSuffix}${caveat}`
  }
  return `no node has a copy of ${lost} of ${counted(blocks, 'block')}${offlineSuffix}${caveat}`
}

/** The reason for a DAG that nobody claims. */
export function removedReason(shell: StatusTextDeps, silent: readonly PeerId[]): string {
  const caveat = silentText(shell, silent)
  return `no name or pin retains it: it was removed, and will be garbage-collected${caveat}`
}

/**
 * The reason line of a simulated loss of nodes.
 * `short` has the numbers of under-replicated blocks, indexed by the copies that would be left.
 */
export function whatIfReason(
  shell: StatusTextDeps,
  lost: readonly PeerId[],
  { short, wanted, fewer, silent }: Omit<ReasonInput, 'verdict' | 'short'> & { short: readonly number[] }
): string {
  const [none = 0, ...some] = short
  const below = some.reduce((sum, blocks) => sum + blocks, 0)
  const names = lost.length === 0 ? 'nobody' : lost.map(shell.nameOf).join(', ')
  const caveat = silentText(shell, silent)
  const parts = [
    ...(none === 0 ? [] : [`${counted(none, 'block')} would have no copy left`]),
    ...(below === 0
      ? []
      : [`${none === 0 ? `${counted(below, 'block')} would have` : below} fewer than ${wanted} copies`])
  ]
  const left = parts.length === 0 ? `every block would have ${copiesText(wanted, fewer)}` : parts.join(', ')
  return `without ${names}: ${left}${caveat}`
}

/** Offline nodes are named, because they may have accepted writes that are not counted here. */
function offlineText(shell: StatusTextDeps, hint = ''): string {
  const offline = goneNodes(shell)
  if (offline.length === 0) return ''
  const text = `; offline: ${namesOf(shell, offline)}`
  return members(shell.core.membership).some(({ id, state }) => id !== shell.id && isOnline(state))
    ? text + hint
    : `${text}. ${isolationHint(shell, offline)}`
}

/** A peer that is connected but counts as offline is talking to another process with this node's identity. */
function isolationHint({ transport }: StatusTextDeps, offline: readonly PeerId[]): string {
  const connected = new Set(transport.connectedPeers())
  return offline.some((id) => connected.has(id)) ? DUPLICATE_IDENTITY_HINT : ADDRESS_CHANGE_HINT
}

const UNCOUNTED_HINT =
  '. Blocks that only offline nodes have are not counted, and cannot be read. If a node is lost for good, ' +
  'run cairn forget NODE'

const DUPLICATE_IDENTITY_HINT =
  'They connect but do not answer, so another process may be using a copy of this data directory: ' +
  'stop one of the two. A new node needs an empty directory: cairn join INVITE --home DIR'

const ADDRESS_CHANGE_HINT =
  'If their addresses changed, restart this node with one of the new ones: cairn start --join ADDRESS ' +
  '(`cairn invite` prints it there)'

/** Warning for a node that reaches none of the peers it remembers. */
export function isolationText(shell: StatusTextDeps, missed: readonly PeerId[]): string {
  const discovery = shell.transport.usesDiscovery()
    ? ' This node is searching for them on the local network.'
    : ''
  const why = isolationHint(shell, missed)
  const names = namesOf(shell, missed)
  return `no answer from ${names} for a minute or longer: are they running?${discovery} ${why}`
}

function silentText(shell: StatusTextDeps, silent: readonly PeerId[]): string {
  if (silent.length === 0) return ''
  return `; no answer from ${namesOf(shell, silent)}, so the counts may be incomplete`
}

type Zoned = Pick<Member, 'id' | 'zone'>

/**
 * Nodes whose replicas count: they are online or asleep and offer space, and in a public network they have a
 * seat.
 */
function membersInPlacement({ core: { membership, holders, roster } }: StatusTextDeps): Zoned[] {
  const { placement } = holders
  const online = members(membership).filter(({ id }) => isPeerOnline(holders, id) && placement.has(id))
  return [
    ...online,
    ...sleepingStoringMembers(holders).map((id) => ({ id, zone: roster?.nodes.get(id)?.zone }))
  ]
}

/** If there are fewer zones than copies, losing a zone takes several copies of a block. */
function zonesText(counted: readonly Zoned[], wanted: number): string {
  const zones = new Set(counted.map(({ zone, id }) => zone ?? id))
  return zones.size >= wanted ? '' : `, in ${zones.size === 1 ? 'one zone' : `${zones.size} zones`} only`
}

function circuitBreakerText(pause: { members: number; ms: number }, short: number, wanted: number): string {
  return (
    `${counted(short, 'block')} with fewer than ${wanted} copies. ${pause.members} nodes with over a ` +
    'third of the capacity went offline together, as in a partition. Full repair starts in ' +
    `${Math.ceil(pause.ms / 60_000)} min; until then, only last copies are repaired`
  )
}
