/**
 * Renewal of siblings' names (`core/src/refs/siblings.ts`): claims their blocks, replaces their
 * offline voters, and ends the claims of what has since been replaced, removed or has expired. Each round
 * lists those names, which also stores the records that this node lacks (`core/src/refs/sibling-records.ts`).
 */

import { setTimeout as delay } from 'node:timers/promises'
import type { LeaseRenewal, RenewedOwner } from '@cairn/blocks'
import {
  CairnError,
  counted,
  hasOutlived,
  isAsleep,
  isPeerOnline,
  KEYS_BUCKET,
  needsRenewal,
  needsVotersFromSibling,
  type PeerId,
  type RefRecord,
  recordType,
  refId,
  type SiblingContext,
  siblingRoundMs
} from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { asCairnError } from '../base/errors.ts'
import { serialQueueByKey } from '../base/serial-queue.ts'
import { pinOf } from '../claims/pin-record.ts'
import { recordOfView } from '../claims/trees.ts'
import { addKeyNames } from '../home/key-names.ts'
import { isAmongFriends } from '../home/network.ts'
import type { Siblings } from '../shell/people.ts'
import type { RefName } from '../shell/reads.ts'
import { refPages } from '../shell/ref-pages.ts'
import type { Shell } from '../shell/shell.ts'
import { setPinRef } from './pin-updates.ts'

type LeaseRenewalDeps = Pick<
  Shell,
  | 'id'
  | 'home'
  | 'siblingSearch'
  | 'losses'
  | 'network'
  | 'crypto'
  | 'secrets'
  | 'core'
  | 'refs'
  | 'claims'
  | 'during'
  | 'usable'
  | 'nameOf'
  | 'log'
>

/**
 * The first wait between rounds, ms. It doubles up to the round's length, because a new node knows few peers.
 */
const FIRST_WAIT_MS = 1_000
/** Interval between checks for an encryption key, which the first put creates, ms. */
const SECRET_POLL_MS = 2_000
/** The longest that a start waits for the siblings' keys, ms. The search continues in the background. */
const START_MS = 10_000
const START_POLL_MS = 50
/** Failures that a round reports. */
const FAILURES_MAX = 1_000

interface Round {
  /** Signing keys whose names are renewed too. */
  keys: readonly PeerId[]
  /** False if a user does not want to wait until a lost node counts as offline. */
  offlineOnly: boolean
}

export interface LeaseRenewer {
  /** Runs a round now. */
  renew(round: Round): Promise<Pick<LeaseRenewal, 'owners' | 'failed'>>
  /** Resolves when a new node has looked for its siblings, or has waited long enough for that. */
  start(isNew: boolean): Promise<void>
  stop(): void
}

interface State {
  shell: LeaseRenewalDeps
  siblings: Siblings
  /** The hashes of the records in the last round whose blocks this node claims, by ref id. */
  listed: Map<string, string>
}

export function createLeaseRenewer(shell: LeaseRenewalDeps, siblings: Siblings): LeaseRenewer {
  const state: State = { shell, siblings, listed: new Map() }
  const serial = serialQueueByKey()
  const stopped = new AbortController()
  const rules = shell.network.genesis?.rules
  const pause = (ms: number) => delay(ms, undefined, { signal: stopped.signal, ref: false })
  const exchangeKeys = () => shell.during(serial('keys', shell.siblingSearch.exchangeKeys))
  const round = async (request: Round, isByUser = false) => {
    // The leases of others must not wait for this node's deposit. Its failure is thrown afterwards.
    const exchanged = exchangeKeys()
    await Promise.allSettled([exchanged])
    const renewal = await shell.during(serial('names', () => renewAll(state, request, isByUser)))
    await exchanged
    return renewal
  }
  const repeat = async (roundMs: number): Promise<void> => {
    let reported: string | undefined
    for (let waitMs = FIRST_WAIT_MS; ; waitMs = Math.min(roundMs, 2 * waitMs)) {
      await pause(waitMs)
      const problem = await awaitSecret(shell, pause)
        .then(() => round({ keys: [], offlineOnly: true }))
        .then(problemOf, (error: unknown) => `could not renew leases: ${asCairnError(error).message}`)
      stopped.signal.throwIfAborted()
      if (problem !== undefined && problem !== reported) shell.log('warn', problem)
      reported = problem
    }
  }
  return {
    renew: (request) => round(request, true),
    async start(isNew) {
      if (!shell.network.personal) return
      repeat(siblingRoundMs(rules)).catch(() => undefined) // it ends only by `stop`
      if (!isNew || (await shell.secrets()).length === 0) return
      const untilMs = performance.now() + START_MS
      while (!hasPeers(shell) && performance.now() < untilMs) await delay(START_POLL_MS)
      await exchangeKeys().catch(() => undefined) // the first round tries again, and reports a failure
    },
    stop: () => stopped.abort()
  }
}

async function awaitSecret(
  { secrets }: LeaseRenewalDeps,
  pause: (ms: number) => Promise<void>
): Promise<void> {
  while ((await secrets()).length === 0) await pause(SECRET_POLL_MS)
}

function hasPeers({ id, core }: LeaseRenewalDeps): boolean {
  return [...core.holders.standing].some(([peer, { online }]) => peer !== id && online)
}

function problemOf({ failed }: Pick<LeaseRenewal, 'failed'>): string | undefined {
  const [first] = failed
  return first && `renewal failed for ${counted(failed.length, 'name')}: ${first.reason}`
}

async function renewAll(state: State, { keys, offlineOnly }: Round, isByUser: boolean) {
  const { shell } = state
  const siblings = state.siblings.signers().map(({ id }) => id)
  const context: SiblingContext = {
    self: shell.id,
    siblings,
    holders: shell.core.holders,
    isAmongFriends: isAmongFriends(shell.network),
    replacesSleepers: isByUser
  }
  const owners: RenewedOwner[] = []
  const failed: LeaseRenewal['failed'] = []
  const listed = new Map<string, string>()
  const toRenew = new Set([...siblings, ...keys, ...(siblings.length > 0 ? [shell.id] : [])])
  const claimed = new Set(toRenew.size > 0 ? await shell.claims.claimedNames() : [])
  const renewRef = async (ref: RefRecordView, renewed: RenewedOwner): Promise<void> => {
    const { owner, name } = ref
    const record = recordOfView(shell, ref)
    const isDue = !offlineOnly || keys.includes(owner) || needsRenewal(context, owner)
    const isOwn = siblings.includes(owner) || owner === shell.id
    if (isOwn && (isDue || claimed.has(record.id))) listed.set(record.id, record.hash)
    try {
      await renewOne(state, context, record, isDue)
      if (recordType(ref) !== 'claim-group') renewed[pinOf(ref) === undefined ? 'names' : 'pins']++
    } catch (error) {
      if (!CairnError.is(error)) throw error
      shell.usable()
      if (failed.length < FAILURES_MAX) failed.push({ owner, name, reason: error.message })
    }
  }
  for (const owner of toRenew) {
    const renewed = { id: owner, name: shell.nameOf(owner), names: 0, pins: 0 }
    for await (const refs of refPages(shell.refs, owner)) {
      if (owner !== shell.id && !siblings.includes(owner)) await watchForLosses(shell, refs, claimed)
      for (const ref of refs) if (ref.name !== KEYS_BUCKET) await renewRef(ref, renewed)
    }
    if (owner !== shell.id) owners.push(renewed)
  }
  if (siblings.length > 0) await release(state, listed, siblings)
  return { owners, failed }
}

/** No earlier walk has covered the names of a signing key that are new here, so the loss token changes. */
async function watchForLosses(
  shell: LeaseRenewalDeps,
  refs: readonly RefName[],
  claimed: ReadonlySet<string>
): Promise<void> {
  const ids = refs.map((ref) => refId(ref, shell.crypto.sha256)).filter((id) => !claimed.has(id))
  if (await addKeyNames(shell.home.path, ids)) shell.losses.record()
}

async function renewOne(
  { shell, siblings }: State,
  context: SiblingContext,
  record: RefRecord,
  isDue: boolean
): Promise<void> {
  if (isDue) await shell.claims.claimCommitted(record)
  if (!needsVotersFromSibling(context, record)) return
  const by = siblings.signers().find(({ id }) => id === record.owner)
  // A pin that was made at night may have had few voters, and needs no quorum.
  if (by !== undefined && recordType(record) === 'pin')
    return await setPinRef({ refs: shell.refs, claimer: by }, record.name, { root: 'same' })
  const update = { root: 'same', settle: true, isMaintenance: true } as const
  await shell.refs.set(record.name, update, by).catch((cause: unknown) => {
    if (!CairnError.is(cause, 'TOO_FEW_REPLICAS')) throw cause
    const state =
      context.isAmongFriends === true && willBeHandedOver(context, record)
        ? 'it can be restored now, and updated once a sleeping voter has been online'
        : 'its lease is renewed, but it has no quorum'
    const remedy = 'if its offline voters are lost for good, run cairn recover'
    throw new CairnError(cause.code, `${state}; ${remedy}`, { cause })
  })
}

/** The server now has this proposal, and completes it with a voter that wakes (`open-proposals.ts`). */
function willBeHandedOver({ holders, self }: SiblingContext, { owner, electorate }: RefRecord): boolean {
  const others = electorate.filter((peer) => peer !== owner && peer !== self)
  return others.some((peer) => isPeerOnline(holders, peer)) && others.some((peer) => isAsleep(holders, peer))
}

/** Ends this node's claims on what another sibling has replaced or removed, and on what has expired. */
async function release(
  state: State,
  listed: Map<string, string>,
  siblings: readonly PeerId[]
): Promise<void> {
  const { refs, claims } = state.shell
  for (const id of await claims.claimedNames()) {
    if (listed.has(id) && listed.get(id) === state.listed.get(id)) continue
    const entry = await refs.finalEntry(id)
    if (entry?.best === undefined) listed.delete(id) // so that the next round tries again
    if (entry?.best === undefined || !siblings.includes(entry.best.record.owner)) continue
    const { record } = entry.best
    const isExpired = !listed.has(id) && hasOutlived(entry.best, Date.now())
    const forks = entry.forks.map((fork) => fork.record)
    await claims.releaseLoggedRoots({ best: isExpired ? { ...record, root: undefined } : record, forks })
  }
  state.listed = listed
}
