/**
 * The handover of the leaks that a sweep or `fsck` has found. Only the key that has made a claim can end it,
 * so among friends a holder hands a leak to a machine of its owner.
 */
import {
  blockKeyCodec,
  bool,
  CLAIMANT_KINDS,
  hex,
  list,
  oneOf,
  peerIdCodec,
  struct,
  varint
} from '@cairn/core'
import { BATCH_KEYS } from '../home/claim-journal.ts'
import { type OwnKeysDeps, ownKey } from '../shell/own-keys.ts'
import { onlineNodes, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { FoundLeak } from './suspects.ts'

export type LeakHandoverDeps = QueryDeps & OwnKeysDeps & Pick<Shell, 'claims' | 'quotas'>

type LeakBatch = Pick<FoundLeak, 'ref' | 'claim' | 'keys'>

/** The response is false if it must be repeated. The owner may first have to count its name's references. */
const END_LEAK = {
  subject: 'end-leak',
  request: struct({
    ref: hex(32),
    claim: struct({ kind: oneOf(CLAIMANT_KINDS), owner: peerIdCodec, id: hex(32), sequence: varint }),
    keys: list(blockKeyCodec, BATCH_KEYS)
  }),
  response: bool,
  workMs: 30_000
}

export function serveLeakHandovers(shell: LeakHandoverDeps): void {
  if (shell.claimer.shared) return
  serveQuery(
    shell,
    END_LEAK,
    (leak) => ownKey(shell, leak.claim.owner) !== undefined && shell.claims.endLeak(leak)
  )
}

/** Removes the keys that it has handed over from the leak. The others must be offered again later. */
export async function handOver(shell: LeakHandoverDeps, { ref, claim, keys }: LeakBatch): Promise<void> {
  while (keys.length > 0 && (await offer(shell, { ref, claim, keys: keys.slice(-BATCH_KEYS) })))
    keys.splice(-BATCH_KEYS)
}

/** Prefers the machine that has made the claims. */
async function offer(shell: LeakHandoverDeps, leak: LeakBatch): Promise<boolean> {
  const { owner } = leak.claim
  const online = onlineNodes(shell)
  if (owner === shell.claimer.id || (ownKey(shell, owner) !== undefined && !online.includes(owner)))
    return await shell.claims.endLeak(leak)
  const machine = [owner, ...(shell.quotas?.nodesOfPerson(owner) ?? [])].find((id) => online.includes(id))
  if (machine === undefined || machine === shell.id) return false
  return (await queryNodes(shell, END_LEAK, leak, [machine])).answers.get(machine) === true
}
