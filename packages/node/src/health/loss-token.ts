/**
 * The network's loss token (`core/src/safety/loss-token.ts`), which answers "can any copy have been lost
 * since then?" with one small request to each online node. Read the token before you count or write copies.
 * While `lossToken` returns the same value, all of them are online or asleep.
 *
 * The token survives clean restarts, and returns to its earlier value when absent nodes come back with their
 * stores. It changes with a crash, a wiped or restored node, a corrupt copy, a failed disk, an expired lease,
 * and while a node is gone, forgotten, expelled or has left. On this node it also changes with each new
 * sibling, whose names no earlier walk has covered.
 */

import {
  bool,
  type Decoded,
  facetsOf,
  hex,
  isAsleep,
  isOnline,
  isStoredBy,
  LOSS_TOKEN_BYTES,
  list,
  lossDigest,
  lossTokenOf,
  type Member,
  type Metadata,
  optional,
  type PeerId,
  recordType,
  recordVisit,
  struct,
  VERIFIED_TOKENS_MAX,
  varint
} from '@cairn/core'
import { ownKeys } from '../shell/own-keys.ts'
import { NO_CONTENT, onlineNodes, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type DigestDeps = Pick<Shell, 'id' | 'core' | 'claimer' | 'losses' | 'crypto' | 'siblings' | 'sleepers'>
export type LossTokenDeps = DigestDeps & QueryDeps & Pick<Shell, 'sleep'>

export const tokenCodec = hex(LOSS_TOKEN_BYTES)
const reportCodec = struct({
  digest: tokenCodec,
  verifiedTokens: list(tokenCodec, VERIFIED_TOKENS_MAX),
  /** Whether a recovery has flagged one of the node's names as damaged. */
  hasDamagedNames: bool,
  /** Time since the last background walk. An age does not depend on the node's clock. */
  walkAgeMs: optional(varint)
})
const REPORT = { subject: 'loss-report', request: NO_CONTENT, response: reportCodec }

export type LossReport = Decoded<typeof reportCodec>

export interface LossSurvey {
  /** Undefined if some node is silent. */
  token: string | undefined
  silent: PeerId[]
  /** The reports of this node and, in a private network, of the others. Strangers walk other names. */
  reports: Map<PeerId, LossReport>
}

/** Undefined if an online node does not answer, in which case anything may have been lost. */
export async function lossToken(shell: LossTokenDeps): Promise<string | undefined> {
  return (await surveyLosses(shell)).token
}

export async function surveyLosses(shell: LossTokenDeps): Promise<LossSurvey> {
  const peers = onlineNodes(shell).filter((id) => id !== shell.id)
  const { answers, silent } = await queryNodes(shell, REPORT, {}, peers)
  const siblings = shell.siblings.signers().map(({ id }) => id)
  const own = localReport(shell, siblings)
  const digests = new Map([...shell.sleepers.lossDigests(), [shell.id, own.digest]])
  for (const peer of peers) {
    // A node that is still starting sends no history. Its incarnation at least shows a restart.
    const incarnation = shell.core.membership.table.known.get(peer)?.member.incarnation
    digests.set(peer, answers.get(peer)?.digest ?? `incarnation ${incarnation}`)
  }
  const token = silent.length === 0 ? lossTokenOf(digests, shell.crypto.sha256) : undefined
  return { token, silent, reports: new Map([[shell.id, own], ...(shell.claimer.shared ? answers : [])]) }
}

export function serveLossReports(shell: LossTokenDeps): void {
  serveQuery(shell, REPORT, () => {
    const report = localReport(shell)
    if (shell.claimer.shared) return report
    return { digest: report.digest, verifiedTokens: [], hasDamagedNames: false, walkAgeMs: undefined }
  })
}

/** Call when a member's state has changed. */
export function trackVisits(shell: LossTokenDeps, { id, state }: Member, was: Member['state'] | undefined) {
  const wasOnline = was !== undefined && isOnline(was)
  if (id === shell.id || isOnline(state) === wasOnline) return
  if (!wasOnline) recordVisit(shell.losses.history, id)
  else if (!isAsleep(shell.core.holders, id)) shell.losses.departed(presentNodes(shell))
}

/** The nodes whose copies count. */
function presentNodes(shell: DigestDeps): Set<PeerId> {
  return new Set([...onlineNodes(shell), ...shell.sleepers.lossDigests().keys()])
}

/** This node's share of the token, as its peers see it. */
export function ownLossDigest(shell: DigestDeps): string {
  return digestOf(shell, damagedNames(shell))
}

function digestOf(shell: DigestDeps, doubts: readonly string[]): string {
  return lossDigest(shell.losses.history, { online: presentNodes(shell), doubts }, shell.crypto.sha256)
}

/** @param siblings left out of the report to peers, whose walks do not depend on them */
function localReport(shell: LossTokenDeps, siblings: readonly PeerId[] = []): LossReport {
  const { verifiedTokens, walkAgeMs } = shell.losses
  const damaged = damagedNames(shell)
  shell.sleep.review() // the announced digest must be the one that a token has covered
  return {
    digest: digestOf(shell, [...damaged, ...siblings]),
    verifiedTokens,
    hasDamagedNames: damaged.length > 0,
    walkAgeMs: walkAgeMs()
  }
}

/** Whether a recovery's finding calls for a report. For a claim group, its states are reported. */
export function isReportedDamage(record: { name: string; metadata: Metadata }): boolean {
  return facetsOf(record.metadata).damage === 'unaccepted' && recordType(record) !== 'claim-group'
}

/** The owners of the names whose losses a recovery on this node can record. */
export function recoverableOwners(shell: DigestDeps): PeerId[] {
  return ownKeys(shell).map(({ id }) => id)
}

/** A recovery may find a loss that no event explains. A former voter's record is outdated. */
function damagedNames(shell: DigestDeps): string[] {
  const { id: self, core } = shell
  const { refs, holders } = core
  const owners = recoverableOwners(shell)
  const names: string[] = []
  for (const { entry } of refs.table.stored.values()) {
    const record = entry.best?.record
    if (record?.root === undefined || !owners.includes(record.owner)) continue
    if (isReportedDamage(record) && isStoredBy(refs.table, holders, record.id, self))
      names.push(`${record.id} ${record.epoch}`)
  }
  return names
}
