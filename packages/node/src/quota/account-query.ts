/**
 * The query with which an owner asks holders for their accounts. Each answer comes with the share of the
 * slots that it covers, because the owner may see another placement than the holder saw at its last count.
 * 0.5.0 has only the answer itself, under another subject, and its owners divide that by the current share.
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
  const withoutShare = { subject, request: NO_CONTENT, response }
  const withShare = {
    subject: `${subject}-2`,
    request: NO_CONTENT,
    response: struct({ answer: response, slots: varint, isReconciled: bool })
  }
  const reportTo = async (asker: PeerId) => {
    const { byOwner, share = 0 } = (await charges()) ?? {}
    const slots = Math.round(share * SLOTS)
    return { answer: answerTo(asker, byOwner), slots, isReconciled: isReconciled(shell.core) }
  }
  serveQuery({ rpcHandlers }, withShare, (_, from) => reportTo(from))
  serveQuery({ rpcHandlers }, withoutShare, async (_, from) => {
    const counted = await charges()
    if (counted === undefined || counted.share === 0) return answerTo(from, undefined)
    const factor = counted.currentShare / counted.share
    return answerTo(
      from,
      new Map([...counted.byOwner].map(([id, bytes]) => [id, Math.round(bytes * factor)]))
    )
  })
  return async () => {
    const { id: self, core } = shell
    const sample = largestHolders(shell)
    const others = sample.map(([holder]) => holder).filter((holder) => holder !== self)
    const [{ answers, silent }, own] = await Promise.all([
      queryNodes(shell, withShare, {}, others),
      reportTo(self)
    ])
    answers.set(self, own)
    const older = others.filter((holder) => !answers.has(holder) && !silent.includes(holder))
    const { answers: olderAnswers } = await queryNodes(shell, withoutShare, {}, older)
    return sample.flatMap(([holder, currentShare]) => {
      const report = answers.get(holder)
      const answer = report?.answer ?? olderAnswers.get(holder)
      const share = report === undefined ? currentShare : Math.min(1, report.slots / SLOTS)
      const isCatchingUp = report?.isReconciled === false && hasJustReturned(core, holder)
      return answer?.isCounted && share > 0 ? [{ answer, share, isCatchingUp }] : []
    })
  }
}

/** The online holders whose replicas count, with their current shares. */
function largestHolders({ core: { holders, config } }: QueryDeps): [PeerId, number][] {
  return [...slotShares(holders, config.replicas)]
    .filter(([id]) => isPeerOnline(holders, id) && holders.seating?.members.has(id) !== false)
    .sort(([, a], [, b]) => b - a)
    .slice(0, HOLDERS_MAX)
}
