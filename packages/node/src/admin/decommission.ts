/**
 * Decommissioning. Repair moves this node's blocks to the other nodes; this module waits for that, reports
 * progress and gives up if it stalls. The node stays if the others cannot keep N copies. A departure that
 * fails or is aborted makes the node a full member again. A forced leave skips both the check and the wait.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { promiseTask, runTask, systemRuntime } from '@cairn/blocks'
import {
  archivePeers,
  CairnError,
  counted,
  type Departure,
  decodePin,
  handOverVotes,
  mayLeave,
  members,
  recordType,
  sleepingStoringMembers
} from '@cairn/core'
import type { LeaveOptions } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'
import { asCairnError } from '../base/errors.ts'
import { knowsAllPeers } from '../health/all-peers.ts'
import { promotedNames } from '../health/duplicate-names.ts'
import { titleOf } from '../health/name-status.ts'
import { namesOf } from '../shell/peer-names.ts'
import { inquire, type QueryDeps } from '../shell/queries.ts'
import type { RefName } from '../shell/reads.ts'
import { refPages } from '../shell/ref-pages.ts'
import type { Shell } from '../shell/shell.ts'

type DecommissionDeps = QueryDeps &
  Pick<Shell, 'home' | 'network' | 'refs' | 'summariesDelivered' | 'drained' | 'eventsProcessed'>

/** Polling interval during the handover, ms. */
const POLL_MS = 200
/** A handover without progress is given up after this, ms. Retries of a repair are up to 30 s apart. */
const STALL_MS = 60_000
/** Time for the final messages to be sent, ms. */
const FLUSH_MS = 300
/** Names and pins listed in the refusal. */
const NAMES_SHOWN_MAX = 5

/** Resolves once the data is handed over (unless forced) and the departure is announced. */
export async function depart(shell: DecommissionDeps, options: LeaveOptions): Promise<void> {
  options.signal?.throwIfAborted()
  shell.usable()
  if (options.force !== true) {
    checkNoPromotedNames(shell)
    await shell.drained()
    await shell.summariesDelivered()
    const departure = mayLeave(shell.core)
    if (departure.left.blocks > 0) checkNoneAsleep(shell)
    if (departure.verdict === 'stay') throw await tooFewReplicas(shell, departure)
  }
  shell.dispatch({ type: 'leave' })
  try {
    // blocks that are still being received may get a receipt, and then must be handed over, too
    await shell.drained()
    if (options.force !== true) {
      await awaitHandover(shell, options)
      options.signal?.throwIfAborted()
    }
  } catch (error) {
    shell.dispatch({ type: 'stay' })
    await shell.eventsProcessed()
    throw error
  }
  // A node with a failed disk must still be able to leave.
  await shell.home.saveLeft().catch((error: Error) => {
    shell.log('error', `could not record the departure, so a restart would rejoin: ${error.message}`)
  })
  shell.dispatch({ type: 'left-now' })
  await wait(FLUSH_MS)
}

/** Without this node's key, nobody could update or remove them. */
function checkNoPromotedNames(shell: DecommissionDeps): void {
  const titles = promotedNames(shell).map(({ name }) => titleOf(name))
  if (titles.length === 0) return
  const cause = `only it has the key of the promoted ${titles.slice(0, NAMES_SHOWN_MAX).join(', ')}`
  throw new CairnError('BAD_REQUEST', `${shell.nameOf(shell.id)} can't leave, because ${cause}`, {
    hint: 'start all nodes, so that the network takes them over; cairn status reports any that are split'
  })
}

/** A sleeper keeps its place, so it must confirm its part of the handover. */
function checkNoneAsleep(shell: DecommissionDeps): void {
  const sleepers = sleepingStoringMembers(shell.core.holders)
  if (sleepers.length === 0) return
  const cause = `nodes that must take over its blocks are asleep: ${namesOf(shell, sleepers)}`
  throw new CairnError('TOO_FEW_REPLICAS', `${shell.nameOf(shell.id)} can't leave, because ${cause}`, {
    hint: 'leave when they are online, or have repair replace its copies afterwards: cairn leave --force'
  })
}

/** Waits until N other nodes have confirmed each block, and that they are staying. */
async function awaitHandover(
  shell: DecommissionDeps,
  { onProgress, signal, stallMs = STALL_MS }: LeaveOptions
) {
  let fewestBlocks = Number.POSITIVE_INFINITY
  let progressMs = performance.now()
  for (;;) {
    await shell.summariesDelivered()
    shell.usable()
    const departure = mayLeave(shell.core)
    const { verdict, left } = departure
    // Other nodes began to leave, died or became full in the meantime.
    if (verdict === 'stay') throw await tooFewReplicas(shell, departure)
    onProgress?.(left)
    if (verdict === 'go' && (await othersStay(shell))) {
      await replaceAsVoter(shell, signal)
      return await handOverPins(shell, signal)
    }
    if (left.blocks < fewestBlocks) {
      fewestBlocks = left.blocks
      progressMs = performance.now()
    } else if (performance.now() - progressMs > stallMs) throw stalled(left.blocks)
    await wait(POLL_MS, undefined, signal === undefined ? {} : { signal }).catch((error: unknown) => {
      throw signal?.aborted ? signal.reason : error
    })
  }
}

/** Pins have no quorum that would vouch for their copies, so each online node must have its share. */
async function handOverPins(shell: DecommissionDeps, signal: AbortSignal | undefined): Promise<void> {
  for (const peer of knowsAllPeers(shell) ? archivePeers(shell.core) : []) {
    signal?.throwIfAborted()
    await shell.refs.shareArchive(peer).catch((cause: unknown) => {
      const what = `its pins could not be compared with those of ${shell.nameOf(peer)}`
      throw new CairnError(
        'TOO_FEW_REPLICAS',
        `${shell.nameOf(shell.id)} can't leave, because ${what}: ${asCairnError(cause).message}`,
        { cause, hint: 'try again, or rely on the copies that the others have: cairn leave --force' }
      )
    })
  }
}

/** An empty inquiry is answered only by nodes that are not leaving. */
async function othersStay(shell: DecommissionDeps): Promise<boolean> {
  const { silent } = await inquire(shell, [])
  await shell.summariesDelivered()
  return mayLeave(shell.core, silent).verdict === 'go'
}

/**
 * Reconfigures the names that would lose their quorum without this node. A leaving node still votes, but is
 * not chosen as a next voter. If a name cannot be reconfigured, such as one signed with a user's key, the
 * node stays, and so rejoins the roster.
 */
async function replaceAsVoter(shell: DecommissionDeps, signal: AbortSignal | undefined): Promise<void> {
  if (!shell.claimer.shared) return
  const handover = handOverVotes(shell.core, {
    runtime: systemRuntime,
    *inquire() {
      signal?.throwIfAborted()
      return (yield* promiseTask(inquire(shell, []))).silent
    },
    resign: () => shell.dispatch({ type: 'ref-forget-nodes', ids: [shell.id] }),
    reconfigure: (ref) => promiseTask(reconfigure(shell, ref))
  })
  const titles = (await runTask(handover)).map(({ name }) => titleOf(name))
  if (titles.length === 0) return await shell.refs.logs.closeAll()
  const named = titles.slice(0, NAMES_SHOWN_MAX).join(', ')
  const what = `${counted(titles.length, 'name')} would have no quorum (${named})`
  throw new CairnError('TOO_FEW_REPLICAS', `${shell.nameOf(shell.id)} can't leave: ${what}`, {
    hint: 'add a node and update these names first, or give up their quorum: cairn leave --force'
  })
}

async function reconfigure(shell: DecommissionDeps, ref: RefName): Promise<void> {
  try {
    await shell.refs.reconfigure(ref)
    await shell.refs.get(ref, { latest: true })
  } catch (error) {
    if (!CairnError.is(error)) throw error
    shell.usable()
    // A missing quorum is usual while the voters change. The refusal lists the names that are left.
    if (error.code === 'TOO_FEW_REPLICAS') return
    shell.log('warn', `could not replace the voters of ${titleOf(ref.name)}: ${error.message}`)
  }
}

function stalled(blocks: number): CairnError {
  return new CairnError(
    'TOO_FEW_REPLICAS',
    `the handover stalled, and ${counted(blocks, 'block')} would be left behind, so the node stays`,
    {
      hint: 'the other nodes are full or offline: add space and leave again, or stop and keep the disk'
    }
  )
}

/** The refusal to leave, with the replica counts that would remain. */
async function tooFewReplicas(shell: DecommissionDeps, { short }: Departure): Promise<CairnError> {
  const others = members(shell.core.membership).filter(({ id }) => id !== shell.id)
  const leaving = others.filter(({ state }) => state === 'leaving').map(({ id }) => shell.nameOf(id))
  const alsoLeaving = leaving.length === 0 ? '' : `; leaving already: ${leaving.join(', ')}`
  const counts = short.map(({ copies, blocks }) => {
    return `${counted(blocks, 'block')} would have ${copiesText(copies)}`
  })
  const names = await namesAbove(shell, short.at(-1)?.copies ?? 0)
  return new CairnError(
    short[0]?.copies === 0 ? 'LAST_COPY' : 'TOO_FEW_REPLICAS',
    `${shell.nameOf(shell.id)} can't leave: ${counts.join(', ')} left without it${names}${alsoLeaving}`,
    {
      hint: 'add a node or free space on the others first; ' + 'or give up these copies: cairn leave --force'
    }
  )
}

function copiesText(copies: number): string {
  return copies === 0 ? 'no copy' : copies === 1 ? 'only 1 copy' : `only ${copies} copies`
}

/** Names and pins whose replication factor exceeds `copies`. It stops at the page that has enough to show. */
async function namesAbove(shell: DecommissionDeps, copies: number): Promise<string> {
  const short: RefRecordView[] = []
  let isComplete = true
  for await (const refs of refPages(shell.refs)) {
    isComplete = short.length <= NAMES_SHOWN_MAX
    if (!isComplete) break
    short.push(...refs.filter((ref) => recordType(ref) !== 'claim-group' && ref.replicas > copies))
  }
  if (short.length === 0) return ''
  const named = short.slice(0, NAMES_SHOWN_MAX).map((ref) => decodePin(ref)?.title ?? ref.name)
  const others = short.length - named.length
  const more = others === 0 ? '' : ` and ${isComplete ? '' : 'at least '}${others} more`
  return ` (${named.join(', ')}${more})`
}
