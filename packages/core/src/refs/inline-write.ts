/**
 * The proposer's part of an inline commit. Each voter receives all blocks with the proposal, and any other
 * holder its own blocks. Once the record is committed, the remaining copies are awaited for a grace period.
 */
import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import { writeOrder } from '../placement/holders.ts'
import type { RefMessage } from './messages.ts'
import { type InlineBlock, type InlineWrite, toLogged } from './rules/inline.ts'
import { type Update, votersOf } from './rules/update.ts'
import type { RefAction, RefContext, Refs } from './state.ts'

/** Wait for further copies after the commit, ms. */
const GRACE_MS = 1_000
/** Time after which a lagging node's unanswered test is repeated, ms. */
const RETEST_MS = 2 * GRACE_MS

type Proposal = RefMessage & { type: 'ref-propose' }

/** Chooses the holders, and logs the blocks here. Must precede this node's vote. */
export function startInlineWrite(
  { inline, table }: Refs,
  { holders }: RefContext,
  { request, record }: Update,
  blocks: readonly InlineBlock[]
): RefAction[] {
  const { replicas, hash } = record
  const placement = new Map<PeerId, Set<BlockKey>>()
  for (const { key } of blocks) {
    for (const peer of writeOrder(holders, slotOf(key), replicas).slice(0, replicas))
      placement.set(peer, (placement.get(peer) ?? new Set()).add(key))
  }
  const write = { blocks, placement, sent: new Set<PeerId>(), graceUntilMs: undefined }
  // The local log is synced with the record, which the commit waits for.
  inline.writes.set(request, { ...write, confirmed: new Set([table.self]) })
  inline.recent.set(hash, blocks)
  const logged = toLogged(record, blocksFor(write, table.self), table.crypto.sha256)
  return [{ type: 'log-blocks', hash, blocks: logged, token: undefined }]
}

function blocksFor({ blocks, placement }: Pick<InlineWrite, 'blocks' | 'placement'>, peer: PeerId) {
  const own = placement.get(peer)
  return blocks.map(({ key, bytes, proof }) => ({ key, bytes, proof, isHolder: own?.has(key) === true }))
}

/** Sends the proposal to the other voters and holders that have not answered. */
export function sendInline(
  refs: Refs,
  { holders, nowMs }: RefContext,
  { update, write, proposal }: { update: Update; write: InlineWrite; proposal: Proposal }
): RefAction[] {
  const { lagging } = refs.inline
  const voters = votersOf(update.record)
  const isUrgent = nowMs > update.startedMs && write.graceUntilMs === undefined
  const actions: RefAction[] = []
  /** Nodes that hold every block share one message, which is then encoded once. */
  let fullMessage: RefMessage | undefined
  for (const to of new Set([...voters, ...write.placement.keys()])) {
    if (write.confirmed.has(to)) continue
    const isOnline = holders.standing.get(to)?.online === true
    if (!isUrgent && (!isOnline || nowMs < (lagging.get(to)?.sentMs ?? -Infinity) + RETEST_MS)) continue
    if (lagging.has(to)) lagging.set(to, { token: update.request, sentMs: nowMs })
    write.sent.add(to)
    const blocks = blocksFor(write, to).filter(({ isHolder }) => isHolder || voters.includes(to))
    const message: RefMessage = { ...proposal, type: 'ref-inline', blocks }
    const holdsAll = write.placement.get(to)?.size === write.blocks.length
    if (holdsAll) fullMessage ??= message
    actions.push({ type: 'send', to, message: holdsAll ? (fullMessage as RefMessage) : message })
  }
  return actions
}

/**
 * Records that a node has logged a proposal's blocks. Only its answer to that proposal shows this: it may
 * also vote without them, once the record is committed. A lagging node that passes its test is awaited again.
 */
export function recordInlineAnswer(
  { inline }: Refs,
  { nowMs }: RefContext,
  from: PeerId,
  token: number
): void {
  inline.writes.get(token)?.confirmed.add(from)
  const test = inline.lagging.get(from)
  if (test?.token === token && nowMs <= test.sentMs + GRACE_MS) inline.lagging.delete(from)
}

/** Whether a committed record's caller must still wait for further copies. */
export function awaitsCopies(
  { inline: { lagging } }: Refs,
  { holders, nowMs }: RefContext,
  { update, write }: { update: Update; write: InlineWrite }
): boolean {
  const awaited = [...write.sent].filter((peer) => {
    if (write.confirmed.has(peer) || update.refusals.has(peer) || lagging.has(peer)) return false
    return holders.standing.get(peer)?.online === true
  })
  write.graceUntilMs ??= nowMs + GRACE_MS
  update.untilMs = write.graceUntilMs
  if (nowMs < write.graceUntilMs) return awaited.length > 0
  for (const peer of awaited) lagging.set(peer, undefined)
  return false
}

/** Announces the commit to the voters that have the record. Returns them with the actions. */
export function announceInline(
  { table: { self } }: Refs,
  { update, write }: { update: Update; write: InlineWrite }
): { informed: PeerId[]; actions: RefAction[] } {
  const { id, hash } = update.record
  const holders = [...write.placement.keys()]
  const isOnHolders = holders.length > 0 && holders.every((peer) => write.confirmed.has(peer))
  const receipts = [...update.receipts.values()].map(({ bytes }) => bytes)
  const message: RefMessage = { type: 'ref-committed', id, hash, receipts, isOnHolders }
  const informed = [...update.receipts.keys()].filter((peer) => peer !== self)
  const actions = informed.map((to): RefAction => ({ type: 'send', to, message }))
  return { informed, actions: isOnHolders ? [...actions, { type: 'release-blocks', hash }] : actions }
}
