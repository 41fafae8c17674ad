/** The receiver's part of an inline commit: it logs the blocks, and then votes as on any other proposal. */
import type { PeerId } from '../../base/block.ts'
import type { RefMessage } from '../messages.ts'
import { type KnownRef, readEntry, recordsOf } from '../rules/entry.ts'
import { isInline, toLogged, withoutVerification } from '../rules/inline.ts'
import { votersOf } from '../rules/update.ts'
import { type LoopbackContext, mergeRecords, type RefAction, type Refs } from '../state.ts'
import { verifyEntry } from '../table.ts'
import { considerProposal } from '../voter.ts'

export function onInline(
  refs: Refs,
  context: LoopbackContext,
  from: PeerId,
  { token, record: bytes, receipts, chain, blocks }: RefMessage & { type: 'ref-inline' }
): RefAction[] {
  const { table, inline, gc } = refs
  if (gc.shared === undefined) return []
  const crypto = withoutVerification(table.crypto)
  const records = verifyEntry({ ...table, crypto }, { records: [{ record: bytes, receipts }, ...chain] })
  const { record } = records[0] as KnownRef
  if (!isInline(record) || record.owner !== gc.shared) return []
  const logged = {
    type: 'log-blocks',
    hash: record.hash,
    blocks: toLogged(record, blocks, crypto.sha256)
  } as const
  const warning = inline.hasSpace ? [] : [spaceReport(refs, from)]
  const replyWhenLogged = (message: RefMessage): RefAction[] => {
    refs.afterPersist.set(refs.nextToken, { type: 'reply', to: from, message })
    return [...warning, { ...logged, token: refs.nextToken++ }]
  }
  if (!votersOf(record).includes(table.self)) return replyWhenLogged({ type: 'ref-logged', token })
  // An earlier vote may have been given without the blocks.
  const entry = table.stored.get(record.id)?.entry
  const known = entry && recordsOf(entry).find((one) => one.record.hash === record.hash)
  const receipt = known?.receipts.get(table.self)?.bytes
  if (receipt !== undefined) return replyWhenLogged({ type: 'ref-vote', token, receipt })
  const voted = considerProposal(refs, context, { from, token, records })
  return [...warning, { ...logged, token: undefined }, ...voted]
}

export function onCommitted(
  refs: Refs,
  context: LoopbackContext,
  { id, hash, receipts, isOnHolders }: RefMessage & { type: 'ref-committed' }
): RefAction[] {
  const { table, gc } = refs
  const local = table.stored.get(id)
  if (local === undefined || gc.shared === undefined) return []
  const released: RefAction[] = isOnHolders ? [{ type: 'release-blocks', hash }] : []
  const known = recordsOf(local.entry).find(({ record }) => record.hash === hash)
  if (known === undefined || known.record.owner !== gc.shared) return released
  const entry = { records: [{ record: known.record.bytes, receipts }] }
  const records = readEntry(entry, table.network, withoutVerification(table.crypto), local.entry)
  return [...mergeRecords(refs, context, local, records), ...released]
}

/** A node of 0.3.0 opens logs and proposes inline only once every node has reported ample space. */
export function spaceReport({ inline: { hasSpace } }: Refs, to: PeerId): RefAction {
  return { type: 'send', to, message: { type: 'ref-space', hasSpace, wantsReply: false } }
}
