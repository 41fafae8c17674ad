/**
 * Network-wide report of names and buckets that have no quorum or an unresolved fork. Each node stores only
 * some refs, so the report is the union of what all online nodes find. Outside a private network a node
 * reports its own names and those of its siblings, all of which it stores.
 */

import {
  abstentions,
  blockedByAbstentions,
  COPIES_NAME,
  type Codec,
  canVote,
  catchingUp,
  counted,
  DATA_LIMITS,
  DIRECTORY_NAME,
  fromRefName,
  hasOutlived,
  internalRefKind,
  isConfirmedProblem,
  isRecentOutage,
  isStoredBy,
  KEYS_BUCKET,
  list,
  members,
  missedMembers,
  oneOf,
  outageText,
  type PeerId,
  type RefProblem,
  refId,
  refNameArgument,
  refProblems,
  stateAgeMs,
  struct,
  text,
  varint
} from '@cairn/core'
import type { NameProblem } from '../api/node.ts'
import { otherNodes } from '../blocks/lost-blocks.ts'
import { lockoutText } from '../shell/exclusion.ts'
import { onlineNodes, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { barredVoters, type IsBarred, serveBarredRefs } from './barred-voters.ts'
import { lostRelayOf } from './connectivity.ts'

export type NameStatusDeps = QueryDeps & Pick<Shell, 'privateNetwork' | 'home' | 'siblings' | 'crypto'>

interface Search {
  find?: (...args: [...Parameters<typeof abstentions>, isGone: IsBarred]) => RefProblem[]
  isBarred?: IsBarred | undefined
}

/** Problems in one node's answer and in the report. An answer of this many fits one RPC message. */
export const PROBLEMS_MAX = 400
/** Names in the one-line summary. */
const SUMMARY_NAMES_MAX = 3

const peerId = text(64) as Codec<string> as Codec<PeerId>
const problemCodec = struct({
  owner: peerId,
  name: text(255),
  problem: oneOf(['no-quorum', 'fork'] as const),
  voters: varint,
  offline: list(peerId, 32)
})
const PROBLEMS = {
  subject: 'ref-problems',
  request: list(peerId, DATA_LIMITS.lossMembers),
  response: list(problemCodec, PROBLEMS_MAX)
}
const ABSTENTIONS = { ...PROBLEMS, subject: 'ref-abstentions' }

export function serveNameStatus(shell: NameStatusDeps): void {
  if (!shell.claimer.shared) {
    serveBarredRefs(shell)
    return
  }
  serveQuery(shell, PROBLEMS, (without) => localProblems(shell, without).slice(0, PROBLEMS_MAX))
  serveQuery(shell, ABSTENTIONS, (without) => localAbstentions(shell, without).slice(0, PROBLEMS_MAX))
}

function localAbstentions(shell: NameStatusDeps, without: readonly PeerId[]): RefProblem[] {
  return shell.core.refs.voter.catchUp === undefined
    ? []
    : localProblems(shell, without, { find: abstentions })
}

/** @param without nodes to treat as offline */
function localProblems(
  shell: NameStatusDeps,
  without: readonly PeerId[],
  { find = refProblems, isBarred = () => false }: Search = {}
): RefProblem[] {
  const online = new Set(onlineNodes(shell).filter((id) => !without.includes(id)))
  const gone = new Set([...missedMembers(shell.core.membership).map(({ id }) => id), ...without])
  for (const { id, state } of members(shell.core.membership)) if (state === 'left') gone.add(id)
  const { refs, holders } = shell.core
  // A former voter keeps the record that replaced it and gets no later ones, so it cannot judge the name.
  const current = [...refs.table.stored.values()].filter(({ entry }) => {
    return entry.forks.length > 0 || isStoredBy(refs.table, holders, entry.id, shell.id)
  })
  const roster = refs.roster ?? refs.friends?.roster
  const all = find(
    current,
    (peer, id) => online.has(peer) && canVote(refs, peer, id) && !isBarred(peer, id),
    (peer, id) => roster?.nodes.has(peer) === false || isBarred(peer, id)
  )
  // Only its owner can update or recover a name that belongs to one node's key.
  if (shell.claimer.shared) return all.filter(({ owner }) => !gone.has(owner))
  return all.filter((one) => one.owner === shell.id || isBlockedSiblingName(shell, one))
}

/**
 * A lost machine cannot report its names, and `cairn recover` finds hidden ones, such as the claim group of a
 * backup, only through the status. Its S3 keys and its expired names are of no use to this node.
 */
function isBlockedSiblingName({ core, crypto, siblings }: NameStatusDeps, found: RefProblem): boolean {
  const { owner, name, problem } = found
  if (problem !== 'no-quorum' || name === KEYS_BUCKET) return false
  if (!siblings.signers().some(({ id }) => id === owner)) return false
  const best = core.refs.table.stored.get(refId(found, crypto.sha256))?.entry.best
  return best !== undefined && !hasOutlived(best, core.refs.gc.clock?.atMs ?? 0)
}

/** `silent` are the nodes that did not answer in time. */
export async function nameProblems(
  shell: NameStatusDeps,
  without: readonly PeerId[] = []
): Promise<{ problems: NameProblem[]; silent: PeerId[] }> {
  const [{ answers, silent: unreported }, abstaining, isBarred] = await Promise.all([
    queryNodes(shell, PROBLEMS, [...without]),
    queryNodes(shell, ABSTENTIONS, [...without]),
    shell.claimer.shared ? undefined : barredVoters(shell)
  ])
  const silent = [...new Set([...unreported, ...abstaining.silent])]
  const hasAnswered = (peer: PeerId) => (peer === shell.id || answers.has(peer)) && !without.includes(peer)
  const behind = catchingUp(shell.core.refs)
  // A node that reports its own vote as missing is catching up on that name.
  const reported = [...answers].flatMap(([by, all]) =>
    all.filter((one) =>
      isConfirmedProblem(one, (peer) => hasAnswered(peer) && peer !== by && !behind.includes(peer))
    )
  )
  const blocked = blockedByAbstentions(
    [...abstaining.answers.values(), localAbstentions(shell, without)].flat()
  )
  const found = [...reported, ...localProblems(shell, without, { isBarred }), ...blocked]
  const distinct = new Map(found.map((one) => [`${one.problem} ${one.name} ${one.owner}`, one]))
  const sorted = [...distinct].sort(([a], [b]) => (a < b ? -1 : 1)).slice(0, PROBLEMS_MAX)
  return { problems: sorted.map(([, one]) => describe(shell, one, without)), silent }
}

function describe(shell: NameStatusDeps, found: RefProblem, without: readonly PeerId[]): NameProblem {
  const { owner, name, problem, voters } = found
  const offline = found.offline.map(shell.nameOf)
  const title = titleOf(name)
  const lockout = problem === 'fork' ? undefined : lockoutText(shell, found.offline)
  if (lockout !== undefined) {
    const [command, message] = ['cairn invite', `${title}: no quorum. Voters are ${lockout}`]
    return { owner, name, title, problem, voters, offline, command, message: `${message}: ${command}` }
  }
  const relay = problem === 'fork' || without.length > 0 ? undefined : lostRelayOf(shell)
  if (relay !== undefined) {
    const command = 'cairn invite'
    const message =
      `${title}: no quorum while the relay ${shell.nameOf(relay)} is offline. Start it. If it is lost for ` +
      'good, follow "Replace a lost relay" in the manual, which begins with'
    return { owner, name, title, problem, voters, offline, command, message: `${message}: ${command}` }
  }
  if (problem === 'fork' && internalRefKind(name) !== undefined) {
    const command = 'cairn fsck'
    const message = `${title}: two versions are being merged. If that does not end, start all nodes, and run`
    return { owner, name, title, problem, voters, offline, command, message: `${message}: ${command}` }
  }
  const command = remedy(found, shell.claimer.shared)
  const message =
    problem === 'fork'
      ? `${title}: conflicting versions exist; cairn ref get NAME lists them. ${resolution(shell, owner)}`
      : `${title}: no quorum ${missingVotes(shell, found, without)}, run`
  return { owner, name, title, problem, voters, offline, command, message: `${message}: ${command}` }
}

function resolution({ id, claimer }: NameStatusDeps, owner: PeerId): string {
  const key = owner === id || owner === claimer.id ? '' : ` with the key of ${owner} (--key)`
  return `To continue with the current one, and retain the others for 30 days, run${key}`
}

function missingVotes(
  shell: NameStatusDeps,
  { voters, offline }: RefProblem,
  without: readonly PeerId[]
): string {
  const online = onlineNodes(shell).filter((peer) => !without.includes(peer))
  const down = offline.filter((peer) => !online.includes(peer))
  const behind = offline.filter((peer) => online.includes(peer))
  const count = `${voters - offline.length} of ${counted(voters, 'voter')}`
  if (behind.length === 0) return `(${count} online). ${outageAdvice(shell, down, without)}`
  const names = behind.map(shell.nameOf).join(', ')
  if (!shell.claimer.shared) {
    // Only a record that the other voters commit lets these vote again.
    const remedy = 2 * behind.length >= voters ? 'To continue' : outageAdvice(shell, down, without)
    return `(${count} can vote; ${names} lost votes in a restore or by damage). ${remedy}`
  }
  // Any offline node may have a proposal with a vote that the restored nodes have forgotten.
  const others = otherNodes(shell).offline
  const awaited = others.length > 0 ? others : down
  const remedy = awaited.length === 0 ? 'If that does not end' : outageAdvice(shell, awaited, without)
  return `(${count} can vote; ${names} must first catch up with the others). ${remedy}`
}

/** The advice that precedes the command to recover. A recovery during a mere outage forks the name. */
function outageAdvice(shell: NameStatusDeps, peers: readonly PeerId[], without: readonly PeerId[]): string {
  if (without.length > 0) return `Start ${peers.map(shell.nameOf).join(', ')}, or if lost for good`
  if (peers.every((id) => shell.home.forgotten.has({ id, state: 'dead' })))
    return `To continue without the forgotten ${peers.map(shell.nameOf).join(', ')}`
  const nodes = peers.map((peer) => ({
    name: shell.nameOf(peer),
    goneMs: stateAgeMs(shell.core.membership, peer, performance.now())
  }))
  if (!isRecentOutage(nodes)) return `Start ${outageText(nodes)}, or if lost for good`
  const wait = `Start ${outageText(nodes)}, or check this node's connection; nothing else is needed`
  return `${wait}. Only after a permanent loss`
}

export function titleOf(name: string): string {
  if (name === KEYS_BUCKET) return 'the S3 keys'
  if (name === DIRECTORY_NAME) return 'the directory of names'
  if (internalRefKind(name) === 'invite') return 'a single-use invite'
  if (internalRefKind(name) === 'trash') return 'a trash entry'
  if (internalRefKind(name) === 'claim-group') return 'the states of a backup'
  return name === COPIES_NAME ? 'the replication factor setting' : fromRefName(name)
}

/** `cairn recover` covers all names of a private network. Without `--yes`, both first show what they risk. */
function remedy({ name, problem }: RefProblem, isPrivate: boolean): string {
  const argument = refNameArgument(name)
  if (problem === 'fork') return `cairn ref resolve ${argument}`
  return isPrivate ? 'cairn recover' : `cairn ref recover ${argument}`
}

/** `no quorum for photos, the S3 keys; unresolved fork in backups` */
export function summaryOf(problems: readonly NameProblem[]): string {
  const part = (kind: NameProblem['problem'], lead: string): string[] => {
    const isInternal = ({ name }: NameProblem) =>
      name === DIRECTORY_NAME || internalRefKind(name) === 'claim-group'
    const usersFirst = problems.toSorted((a, b) => Number(isInternal(a)) - Number(isInternal(b)))
    const titles = usersFirst.flatMap(({ problem, title }) => (problem === kind ? [title] : []))
    const more = titles.length > SUMMARY_NAMES_MAX ? ` and ${titles.length - SUMMARY_NAMES_MAX} more` : ''
    return titles.length === 0 ? [] : [`${lead} ${titles.slice(0, SUMMARY_NAMES_MAX).join(', ')}${more}`]
  }
  return [
    ...part('lost', 'lost blocks in'),
    ...part('no-quorum', 'no quorum for'),
    ...part('fork', 'unresolved fork in')
  ].join('; ')
}
