/**
 * The check of all claims, after an event that casts doubt on them: an upgrade from a Cairn version whose
 * collector could miscount, or an impossible reference count. It walks the names and claims again what they
 * retain. Until it has ended, this node deletes no block, and in a private network it holds those of the
 * others too.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { bool, ELECTORATE_MIN } from '@cairn/core'
import { pauseAfter } from '../base/duty-cycle.ts'
import { asCairnError } from '../base/errors.ts'
import { type AllPeersDeps, allPeers, knowsAllPeers } from '../health/all-peers.ts'
import type { WalkOptions, WalkResult } from '../health/walker.ts'
import { isAmongFriends } from '../home/network.ts'
import { isCutOff } from '../shell/node-list.ts'
import { namesOf } from '../shell/peer-names.ts'
import { NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

export type ClaimCheckDeps = AllPeersDeps & QueryDeps & Pick<Shell, 'losses'>

/** Delay of the first attempt, in which a node that has just started finds its peers, ms. It then doubles. */
const FIRST_DELAY_MS = 1_000
/** Well below the grace period, because friends do not wait for this node's check, ms. */
const DELAY_MS_MAX = 60_000
/**
 * How long an upgraded node waits for the checks of its friends, ms. An absent one must not fill its disk.
 */
const FRIENDS_WAIT_MS = 3_600_000
const FRIENDS_POLL_MS = 5_000

const ARE_CHECKED = { subject: 'claims-checked', request: NO_CONTENT, response: bool }

export interface ClaimCheck {
  /** Pauses collection and starts the check. One that is running starts again. */
  request(): void
  stop(): void
}

interface Checking {
  readonly shell: ClaimCheckDeps
  readonly signal: AbortSignal
  walk(options: WalkOptions): Promise<WalkResult>
}

/** Starts at once if the data directory calls for the check. */
export function startClaimCheck(shell: ClaimCheckDeps, walk: Checking['walk']): ClaimCheck {
  const { losses } = shell
  let abort = new AbortController()
  const start = ({ waitsForFriends }: { waitsForFriends: boolean }): void => {
    const { signal } = abort
    const run = async (): Promise<void> => {
      await checkUntilComplete({ shell, signal, walk })
      if (waitsForFriends) await waitForFriends(shell, signal)
      signal.throwIfAborted()
      losses.collectionPause = undefined
      shell.log('info', 'the claims of all names are checked, and garbage is collected again')
    }
    run().catch((error: unknown) => {
      if (signal.aborted) return
      shell.log('error', `the check of all claims failed: ${asCairnError(error).message}; restart the node`)
    })
  }
  serveQuery(shell, ARE_CHECKED, () => losses.areClaimsChecked)
  if (!losses.areClaimsChecked) start({ waitsForFriends: isAmongFriends(shell.network) })
  return {
    request() {
      abort.abort()
      abort = new AbortController()
      losses.doubtClaims()
      start({ waitsForFriends: false })
    },
    stop: () => abort.abort()
  }
}

async function checkUntilComplete(checking: Checking): Promise<void> {
  const { shell, signal } = checking
  const { losses } = shell
  await losses.save()
  let workedMs = 0
  for (let delayMs = FIRST_DELAY_MS; ; delayMs = Math.min(2 * delayMs, DELAY_MS_MAX)) {
    // The first obstacles are usually nodes that are still starting. A lasting one must not keep a core busy.
    const pauseMs = delayMs < DELAY_MS_MAX ? 0 : pauseAfter(workedMs)
    await wait(Math.max(delayMs, pauseMs), undefined, { signal, ref: false })
    const startedMs = performance.now()
    const obstacle = await attemptCheck(checking).catch((error: unknown) => asCairnError(error).message)
    signal.throwIfAborted()
    if (obstacle === undefined) break
    workedMs = performance.now() - startedMs
    losses.collectionPause = `the claims of all names could not be checked yet: ${obstacle}`
  }
  losses.areClaimsChecked = true
  await losses.save()
}

/** Returns why the check is incomplete, if it is. */
async function attemptCheck({ shell, signal, walk }: Checking): Promise<string | undefined> {
  const outage = outageOf(shell)
  // In a private network the offline nodes may have names of which this one knows nothing.
  if (outage !== undefined && shell.claimer.shared) return outage
  const { lost, gap } = await walk({ signal, isBackground: false, checksClaims: true, needsAllNames: true })
  if (lost.length === 0) return gap
  shell.losses.record() // so that status finds them too
  // A folder that is only offline hides the blocks below it.
  return gap ?? outage ?? outageOf(shell)
}

/** A message if the offline nodes may have all copies of a block or of a record. */
function outageOf(shell: ClaimCheckDeps): string | undefined {
  if (!knowsAllPeers(shell))
    return isCutOff(shell) ? 'too few nodes can be reached. Run cairn doctor' : undefined
  const copies = Math.min(shell.network.replicas, ELECTORATE_MIN)
  const { offline } = allPeers(shell)
  if (offline.length < copies) return undefined
  const names = namesOf(shell, offline)
  return `too many nodes are offline. Start ${names}, or run cairn forget NODE for a lost one`
}

/** Only its owner can claim a friend's block again, so the owners get some time to upgrade too. */
async function waitForFriends(shell: ClaimCheckDeps, signal: AbortSignal): Promise<void> {
  const checked = new Set<string>()
  for (const untilMs = performance.now() + FRIENDS_WAIT_MS; performance.now() < untilMs;) {
    const { online, offline } = allPeers(shell)
    const { answers } = await queryNodes(
      shell,
      ARE_CHECKED,
      {},
      online.filter((id) => !checked.has(id))
    )
    for (const [id, isChecked] of answers) if (isChecked) checked.add(id)
    const awaited = [...online, ...offline].filter((id) => !checked.has(id))
    if (awaited.length === 0) return
    const names = namesOf(shell, awaited)
    shell.losses.collectionPause = `this node waits up to an hour for ${names} to upgrade and check claims`
    await wait(FRIENDS_POLL_MS, undefined, { signal, ref: false })
  }
}
