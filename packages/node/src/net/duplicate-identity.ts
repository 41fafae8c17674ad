/**
 * Detection of two processes with one identity, as after copying a data directory. Each refutes the other's
 * gossip about that identity. After a restart, a node's own old gossip returns once or twice; repeated newer
 * incarnations come from a duplicate. The first process to notice stops, so that one remains. Only gossip
 * signed by this identity counts, or any node could stop any other.
 */
import { CairnError, type Crypto, hasSigned, type Member, type Message } from '@cairn/core'

/** Refutations tolerated within `WITHIN_MS`. A restart causes one, or two if the last run's file was lost. */
const REFUTATIONS_MAX = 3
const WINDOW_MS = 60_000

export interface DuplicateWatch {
  /** Inspects a peer's message. Returns an error if this node must stop. */
  inspect(message: Message, own: Member, nowMs: number): CairnError | undefined
}

export function watchForDuplicate(crypto: Pick<Crypto, 'verify'>): DuplicateWatch {
  let seen = 0
  let times: number[] = []
  return {
    inspect(message, own, nowMs) {
      if (!('rumours' in message)) return undefined
      for (const rumour of message.rumours) {
        if (rumour.type !== 'metadata' || rumour.member.id !== own.id) continue
        const { incarnation, addresses } = rumour.member
        const ours = addresses.join() === own.addresses.join()
        if (ours || incarnation < own.incarnation || incarnation <= seen) continue
        if (!hasSigned(rumour.member, crypto)) return undefined
        seen = incarnation
        times = [...times.filter((atMs) => atMs > nowMs - WINDOW_MS), nowMs]
        if (times.length > REFUTATIONS_MAX) return duplicateError(own, addresses)
      }
      return undefined
    }
  }
}

function duplicateError({ id }: Member, addresses: readonly string[]): CairnError {
  return new CairnError('LOCKED', `another process uses this node's identity, at ${addresses.join(', ')}`, {
    hint: `a data directory is one node (${id}): run it in one place, and start others with an empty one`
  })
}
