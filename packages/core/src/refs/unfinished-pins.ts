/**
 * Pins whose creation was proposed, and is not known to be committed. Their voters may have had full disks,
 * and the proposal may have adopted the claims of an upload, which only the pin's removal can end. Or the pin
 * was acknowledged by a node that was lost before it announced the commit. So the nodes finish the creation.
 * The pin is then listed, and its owner can remove it.
 */
import { type Holders, isPeerOnline } from '../placement/holders.ts'
import type { NodeRoster } from './roster.ts'
import { hasMajorities } from './rules/directory.ts'
import type { RefWant } from './rules/draft.ts'
import type { RefEntry } from './rules/entry.ts'
import { recordType } from './rules/meaning.ts'
import type { RefRecord } from './rules/record.ts'
import { isQuorumGone } from './stranded-pins.ts'

/** The latest proposal that would create this pin, or create it again after a removal. */
export function unfinishedPin({ best, rivals }: RefEntry): RefRecord | undefined {
  const proposal = rivals.at(-1)?.record
  if (proposal?.root === undefined || best?.record.root !== undefined) return undefined
  if (recordType(proposal) !== 'pin') return undefined
  // A recovery outranks even a later removal, which has ended the claims that it relies on.
  return best === undefined || proposal.predecessors.includes(best.record.hash) ? proposal : undefined
}

interface NetworkView {
  readonly roster: NodeRoster | undefined
  readonly holders: Holders | undefined
}

/** A public network has no roster. There, a voter is gone once placement has replaced it. */
function areVotersGone({ voters }: RefRecord, { roster, holders }: NetworkView): boolean {
  const nodes = roster?.nodes ?? holders?.standing
  return nodes !== undefined && isQuorumGone(voters, nodes)
}

/** False while the proposal waits for voters that are merely offline. */
export function canFinishPin(proposal: RefRecord, view: NetworkView): boolean {
  const hasQuorum = hasMajorities(
    proposal.voters,
    (peer) => view.holders !== undefined && isPeerOnline(view.holders, peer)
  )
  return hasQuorum || areVotersGone(proposal, view)
}

/** The update that finishes a proposal. It keeps any later state of the pin that its quorum read finds. */
export function finishingUpdate(proposal: RefRecord, { best }: RefEntry, view: NetworkView): RefWant {
  const { owner, name, root, replicas, lifetimeMs, keep, metadata } = proposal
  const want = { owner, name, settle: true, anew: true }
  if (areVotersGone(proposal, view)) return { ...want, root: 'same', recover: true }
  return { ...want, root, replicas, lifetimeMs, keep, metadata, ifSequence: best?.record.sequence ?? 0 }
}
