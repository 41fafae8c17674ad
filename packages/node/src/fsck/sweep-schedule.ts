/**
 * The schedule of this node's sweeps, and the handover of the leaks that they find. Only the key that has
 * made a claim can end it, so among friends a holder hands a leak to a machine of its owner.
 */
import { setTimeout as wait } from 'node:timers/promises'
import {
  blockKeyCodec,
  bool,
  CLAIMANT_KINDS,
  counted,
  hex,
  isSweepDue,
  type Leak,
  list,
  oneOf,
  peerIdCodec,
  type SweepHistory,
  struct,
  sweepDelayMs,
  varint
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { forEachDespiteFailures } from '../base/for-each.ts'
import { runPeriodically } from '../base/periodic.ts'
import { type AllPeersDeps, knowsAllPeers } from '../health/all-peers.ts'
import { BATCH_KEYS } from '../home/claim-journal.ts'
import { readSweepHistory, writeSweepHistory } from '../home/sweep-file.ts'
import { type OwnKeysDeps, ownKey } from '../shell/own-keys.ts'
import { onlineNodes, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { type FoundLeak, runSweep, type SweepDeps } from './sweep.ts'

type SweepsDeps = SweepDeps &
  AllPeersDeps &
  QueryDeps &
  OwnKeysDeps &
  Pick<Shell, 'claims' | 'quotas' | 'during'>

/** A sweep often becomes due while the machine sleeps. Its connections need this long to return, ms. */
const RECONNECT_MS = 10_000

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

/** Returns the function that stops the sweeps. */
export function startSweeps(shell: SweepsDeps): () => void {
  if (!knowsAllPeers(shell)) return () => undefined
  const { checkClaimsMs: intervalMs, collectedTellMs: pollMs } = shell.core.config
  const abort = new AbortController()
  const { signal } = abort
  let history: SweepHistory | undefined
  /** They are offered at each poll, because their owner or quorum may be offline for hours. */
  let leaks: FoundLeak[] = []

  const sweepIfDue = async (): Promise<void> => {
    if (shell.store.usage().blocks === 0) return
    history ??= await readSweepHistory(shell.home.path)
    if (!isSweepDue(history, Date.now(), intervalMs)) return
    const last = history
    // A sweep that fails is repeated like one that has found something.
    history = { ...last, dueMs: Date.now() + sweepDelayMs(intervalMs, { durationMs: 0, isClean: false }) }
    await wait(Math.min(RECONNECT_MS, pollMs), undefined, { signal, ref: false })
    const startedMs = performance.now()
    const { suspects, hasGaps, ...found } = await runSweep(shell, last, signal)
    const outcome = { durationMs: performance.now() - startedMs, isClean: suspects.size === 0 && !hasGaps }
    history = { dueMs: Date.now() + sweepDelayMs(intervalMs, outcome), suspects }
    leaks = [...found.leaks.values()]
    await shell.during(writeSweepHistory(shell.home.path, history))
  }
  const logFailure = (what: string) => (error: unknown) => {
    if (!signal.aborted) shell.log('warn', `${what}, and will be repeated: ${asCairnError(error).message}`)
  }
  const poll = async (): Promise<void> => {
    await sweepIfDue().catch(logFailure('the sweep for leaked claims failed'))
    const handovers = forEachDespiteFailures(leaks, (leak) => handOver(shell, leak))
    await handovers.catch(logFailure('the release of leaked claims failed'))
    leaks = leaks.filter(({ keys }) => keys.length > 0)
  }

  if (!shell.claimer.shared)
    serveQuery(shell, END_LEAK, async (leak) => hasKeyOf(shell, leak) && (await shell.claims.endLeak(leak)))
  const stop = runPeriodically(pollMs, poll, logFailure('the sweep for leaked claims failed'))
  return () => {
    abort.abort()
    stop()
  }
}

function hasKeyOf(shell: SweepsDeps, { claim }: Leak): boolean {
  return ownKey(shell, claim.owner) !== undefined
}

/** Removes the keys that it has handed over from the leak. */
async function handOver(shell: SweepsDeps, leak: FoundLeak): Promise<void> {
  const { ref, claim, keys, title } = leak
  const before = keys.length
  try {
    while (keys.length > 0 && (await offer(shell, { ref, claim, keys: keys.slice(-BATCH_KEYS) })))
      keys.splice(-BATCH_KEYS)
  } finally {
    const blocks = counted(before - keys.length, 'block')
    if (keys.length < before)
      shell.log('warn', `the sweep has passed ${blocks} to the collector: ${title} no longer retains them`)
  }
}

/** Prefers the machine that has made the claims. Resolves to false if it must be repeated later. */
async function offer(shell: SweepsDeps, leak: Leak & { keys: FoundLeak['keys'] }): Promise<boolean> {
  const { owner } = leak.claim
  const online = onlineNodes(shell)
  if (owner === shell.claimer.id || (hasKeyOf(shell, leak) && !online.includes(owner)))
    return await shell.claims.endLeak(leak)
  const machine = [owner, ...(shell.quotas?.nodesOfPerson(owner) ?? [])].find((id) => online.includes(id))
  if (machine === undefined || machine === shell.id) return false
  return (await queryNodes(shell, END_LEAK, leak, [machine])).answers.get(machine) === true
}
