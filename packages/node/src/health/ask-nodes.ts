/** Scatter-gather over the online nodes, with bounded concurrency and one deadline. */
import { isOnline, members, type PeerId } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'

/** Time for all answers, ms: as long as the three tries of the block survey together. */
const TIMEOUT_MS = 3_000
/** Requests in flight. Each may need a new connection, and the membership table can be huge. */
const REQUESTS_MAX = 32

export function onlineNodes({ core }: Pick<Shell, 'core'>): PeerId[] {
  return members(core.membership).flatMap(({ id, state }) => (isOnline(state) ? [id] : []))
}

/** The result lacks the peers whose request failed or was too slow. */
export async function askNodes<T extends object>(
  peers: readonly PeerId[],
  ask: (peer: PeerId) => Promise<T>,
  timeoutMs = TIMEOUT_MS
): Promise<Map<PeerId, T>> {
  const timeout = Promise.withResolvers<'late'>()
  const timer = setTimeout(timeout.resolve, timeoutMs, 'late')
  const answers = new Map<PeerId, T>()
  const waiting = peers.values()
  const queryNext = async (): Promise<void> => {
    for (const peer of waiting) {
      const answer = await Promise.race([ask(peer).catch(() => 'silent' as const), timeout.promise])
      if (answer === 'late') return
      if (answer !== 'silent') answers.set(peer, answer)
    }
  }
  await Promise.all(Array.from({ length: REQUESTS_MAX }, queryNext))
  clearTimeout(timer)
  return answers
}
