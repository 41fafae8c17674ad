/**
 * The query with which an owner asks holders for their accounts. Each answer comes with the share of the
 * slots that it covers, because the owner may see another placement than the holder saw at its last count.
 */
import { bool, type Codec, isPeerOnline, type PeerId, SLOTS, slotShares, struct, varint } from '@cairn/core'
import { NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import { hasJustReturned, isReconciled } from './catching-up.ts'
import type { HolderQuotas } from './holder.ts'

/** The holders that are asked: those with the most slots. In a smaller network the usage is exact. */
const HOLDERS_MAX = 16

/** A holder's answer, and the fraction of all slots that it covers. */
export interface Report<Answer> {
  answer: Answer
  share: number
  /** Whether the answer may be outdated (`catching-up.ts`). */
  isCatchingUp: boolean
}

interface AccountQuery<Answer> {
  subject: string
  response: Codec<Answer>
  /** @param charged undefined until the holder has counted its blocks */
  answerTo(asker: PeerId, charged: ReadonlyMap<PeerId, number> | undefined): Answer
}

/** Serves the query. Returns a function that collects the reports of the holders that have counted. */
export function serveAccounts<Answer extends { isCounted: boolean }>(
  shell: QueryDeps,
  { rpcHandlers, charges }: Pick<QueryDeps, 'rpcHandlers'> & Pick<HolderQuotas, 'charges'>,
  { subject, response, answerTo }: AccountQuery<Answer>
): () => Promise<Report<Answer>[]> {
  const query = {
    subject,
    request: NO_CONTENT,
    response: struct({ answer: response, slots: varint, isReconciled: bool })
  }
  const reportTo = async (asker: PeerId) => {
    const { byOwner, share = 0 } = (await charges()) ?? {}
    const slots = Math.round(share * SLOTS)
    return { answer: answerTo(asker, byOwner), slots, isReconciled: isReconciled(shell.core) }
  }
  serveQuery({ rpcHandlers }, query, (_, from) => reportTo(from))
  return async () => {
    const { id: self, core } = shell
    const holders = largestHolders(shell)
    const others = holders.filter((holder) => holder !== self)
    const [{ answers }, own] = await Promise.all([queryNodes(shell, query, {}, others), reportTo(self)])
    answers.set(self, own)
    return holders.flatMap((holder) => {
      const report = answers.get(holder)
      if (report === undefined || !report.answer.isCounted || report.slots === 0) return []
      const isCatchingUp = !report.isReconciled && hasJustReturned(core, holder)
      return [{ answer: report.answer, share: Math.min(1, report.slots / SLOTS), isCatchingUp }]
    })
  }
}

/** The online holders whose replicas count, the one with the most slots first. */
function largestHolders({ core: { holders, config } }: QueryDeps): PeerId[] {
  return [...slotShares(holders, config.replicas)]
    .filter(([id]) => isPeerOnline(holders, id) && holders.seating?.members.has(id) !== false)
    .sort(([, a], [, b]) => b - a)
    .slice(0, HOLDERS_MAX)
    .map(([id]) => id)
}
