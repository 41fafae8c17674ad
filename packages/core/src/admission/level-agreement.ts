/**
 * Agreement on the protocol level of a private network. A node raises its level once every node of its roster
 * supports the new one and has reported the same roster. Versions alone would not do, because a node that has
 * just joined knows only a part of the roster. Any other node adopts the level from the first peer that has
 * it. A level takes effect only when it is durable. At the highest level, nothing is sent unasked.
 */

import type { PeerId } from '../base/block.ts'
import { toHex, toUtf8 } from '../base/bytes.ts'
import { bool, hex, type Tagged, tagged, u8 } from '../base/codec.ts'
import { SHA256_BYTES } from '../base/crypto.ts'
import { isOnline } from '../membership/member.ts'
import { LEVEL_MAX, peerLevel } from '../membership/protocol-level.ts'
import type { Membership } from '../membership/state.ts'
import type { NodeRoster } from '../refs/roster.ts'
import type { Refs } from '../refs/state.ts'
import { directoryRecord } from '../refs/table.ts'

/** Interval between a node's requests while its level is held back, ms. It bounds the delay of a raise. */
const POLL_MS = 2_000

export const LEVEL_MESSAGES = {
  /** The sender's stored level, and the hash of its roster. */
  level: tagged(200, { level: u8, roster: hex(SHA256_BYTES), wantsReply: bool })
}
export type LevelMessage = Tagged<typeof LEVEL_MESSAGES>

export type LevelAction =
  | { type: 'send'; to: PeerId; message: LevelMessage }
  /** Store the level durably. Reply with `level-persisted`. */
  | { type: 'persist-level'; level: number }
export type LevelEvent = { type: 'level-persisted'; level: number; isDurable: boolean }

export interface LevelAgreement {
  /** The roster that each peer has reported since its last change of state. */
  readonly rosters: Map<PeerId, string>
  dueMs: number
  /** Counts the polls, so that they rotate through the peers. */
  polls: number
  isSaving: boolean
}

interface Node {
  self: PeerId
  membership: Membership
  refs: Refs
  roster: NodeRoster | undefined
  levelAgreement: LevelAgreement
}

export function createLevelAgreement(nowMs: number): LevelAgreement {
  return { rosters: new Map(), dueMs: nowMs, polls: 0, isSaving: false }
}

/** Until the roster of the previous run is restored, a node would seem to be alone. */
const hasRoster = ({ refs, roster }: Node): boolean =>
  roster !== undefined && refs.directory?.hasRoster !== false

const mayRaise = (node: Node): boolean =>
  node.membership.level < peerLevel(node, node.self) && hasRoster(node) && !node.levelAgreement.isSaving

/** The roster, and the nodes that are leaving it but still serve. */
function servingNodes({ roster, membership }: Node): PeerId[] {
  const leaving = [...membership.table.known].flatMap(([id, one]) =>
    one.member.state === 'leaving' ? id : []
  )
  return [...new Set([...(roster?.nodes.keys() ?? []), ...leaving])].sort()
}

const rosterHash = (node: Node): string =>
  toHex(node.refs.table.crypto.sha256(toUtf8(servingNodes(node).join())))

/** Whether a peer is online, and understands the request. */
const canAnswer = (node: Node, peer: PeerId): boolean =>
  peerLevel(node, peer) >= LEVEL_MAX &&
  isOnline(node.membership.table.known.get(peer)?.member.state ?? 'dead')

/** The nodes that are older or offline. If there are none, those that have not reported the same roster. */
export function levelHeldBackBy(node: Node): PeerId[] {
  if (node.membership.level >= LEVEL_MAX) return []
  const peers = servingNodes(node).filter((id) => id !== node.self)
  const unable = peers.filter((id) => !canAnswer(node, id))
  const own = rosterHash(node)
  return unable.length > 0 ? unable : peers.filter((id) => node.levelAgreement.rosters.get(id) !== own)
}

export function levelDeadline(node: Node): number {
  return mayRaise(node) ? node.levelAgreement.dueMs : Number.POSITIVE_INFINITY
}

export function levelTick(node: Node, nowMs: number): LevelAction[] {
  const state = node.levelAgreement
  if (nowMs < levelDeadline(node)) return []
  state.dueMs = nowMs + POLL_MS
  if (isAgreed(node)) return persist(node, LEVEL_MAX)
  const awaited = levelHeldBackBy(node)
  if (awaited.every((id) => canAnswer(node, id))) return report(node, awaited, true)
  // This node cannot raise the level, but another may have.
  const peers = servingNodes(node).filter((id) => id !== node.self && canAnswer(node, id))
  const next = state.polls++ % Math.max(1, peers.length)
  return report(node, peers.slice(next, next + 1), true)
}

function isAgreed(node: Node): boolean {
  if (servingNodes(node).length > 1) return levelHeldBackBy(node).length === 0
  // A node that has met nobody yet is alone too, but is not the only voter of the directory of names.
  return directoryRecord(node.refs.table)?.electorate.every((id) => id === node.self) === true
}

export function onLevelMessage(node: Node, from: PeerId, message: LevelMessage): LevelAction[] {
  const reply = message.wantsReply && hasRoster(node) ? report(node, [from], false) : []
  if (!mayRaise(node)) return reply
  if (node.membership.table.known.has(from)) node.levelAgreement.rosters.set(from, message.roster)
  return message.level >= LEVEL_MAX || isAgreed(node) ? [...reply, ...persist(node, LEVEL_MAX)] : reply
}

/** A member has joined, restarted, failed or left. */
export function onLevelMember({ levelAgreement }: Node, peer: PeerId, nowMs: number): void {
  levelAgreement.rosters.delete(peer)
  levelAgreement.dueMs = nowMs
}

/** After a failed write, the next poll leads to another. */
export function onLevelPersisted(
  { levelAgreement, membership }: Node,
  { level, isDurable }: LevelEvent
): void {
  levelAgreement.isSaving = false
  if (isDurable) membership.level = level
}

function report(node: Node, peers: readonly PeerId[], wantsReply: boolean): LevelAction[] {
  const message = {
    type: 'level',
    level: node.membership.level,
    roster: rosterHash(node),
    wantsReply
  } as const
  return peers.map((to) => ({ type: 'send', to, message }))
}

function persist({ levelAgreement }: Node, level: number): LevelAction[] {
  levelAgreement.isSaving = true
  return [{ type: 'persist-level', level }]
}
