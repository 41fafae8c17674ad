/**
 * Promotion of a mirror: a forced recovery from its last complete state (`refs/rules/promotion.ts` in the
 * core). Under the mirrored name that is a failover; under another name or key, it creates a copy. Both work
 * while all other nodes are offline.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { keyOf, type Promoted } from '@cairn/blocks'
import {
  bestRef,
  CairnError,
  checkRefName,
  compareRefs,
  fromRefName,
  type Mirror,
  mirrorLag,
  type PeerId,
  type RefRecord,
  recordType,
  refNameArgument
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { PromoteRequest, Promotion } from '../api/mirrors.ts'
import type { RefView } from '../api/refs.ts'
import { withoutPin } from '../claims/pin-record.ts'
import { parseCid } from '../claims/trees.ts'
import { monotonicMs } from '../shell/loop.ts'
import { ownKeys } from '../shell/own-keys.ts'
import { type CoreRequestDeps, inquire } from '../shell/queries.ts'
import type { RefName } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'

type PromotionDeps = CoreRequestDeps &
  Pick<Shell, 'id' | 'crypto' | 'claimer' | 'siblings' | 'core' | 'refs' | 'nameOf'>

/** Limit of the wait for the failure detector, ms. It takes under 15 s in a small network. */
const DETECTION_MS = 20_000
/** Limit of the wait for an update that the mirror is still fetching, ms. */
const CATCH_UP_MS = 10_000
/** Timeout for the mirror's release to finish, ms. A large index takes seconds. */
const SETTLE_MS = 60_000
const POLL_MS = 20
/** An inquiry to a node that has closed its connection ends at once, ms. */
const INQUIRY_INTERVAL_MS = 250

export function isFailover(mirrored: RefName, promoted: RefName): boolean {
  return promoted.owner === mirrored.owner && promoted.name === mirrored.name
}

/** @throws NOT_FOUND, BAD_REQUEST, FORBIDDEN, BUSY, TOO_FEW_REPLICAS */
export async function promote(
  shell: PromotionDeps,
  mirror: Mirror,
  request: PromoteRequest
): Promise<Promotion> {
  const name = checkRefName(request.name ?? mirror.ref.name)
  const target = { owner: request.owner ?? ownerFor(shell, mirror.ref, request.name), name }
  if (!isFailover(mirror.ref, target)) await checkCopyName(shell, target)
  await untilFailuresDetected(shell, completeRecordOf(mirror))
  await catchUp(shell, mirror)
  shell.dispatch({ type: 'mirror-hold', id: mirror.id, isFrozen: true })
  try {
    await untilSettled(mirror)
    const record = completeRecordOf(mirror)
    const from = originOf(shell, mirror, await shell.refs.get(mirror.ref, { leavesLog: true }))
    const promoted = isFailover(mirror.ref, target) ? record : { ...record, metadata: withoutPin(record) }
    const signer = signersOf(shell).find(({ id }) => id === target.owner)
    if (signer === undefined)
      return { type: 'draft', body: await draft(shell, target, promoted), mirrored: record.bytes, from }
    await shell.refs.set(name, { root: 'same', recover: true }, signer, { promoted })
    const ref = await shell.refs.get(target, { leavesLog: true })
    if (ref === undefined) throw new TypeError('a ref that was acknowledged here is not known here')
    return { type: 'promoted', ref, from }
  } finally {
    shell.dispatch({ type: 'mirror-hold', id: mirror.id, isFrozen: false })
  }
}

function signersOf(shell: PromotionDeps) {
  return [shell, ...ownKeys(shell)]
}

/**
 * Only a name's key can fail it over. Any other name is copied to the key of new names. In a private network
 * that copy would silently take the readers who name no owner, so it must be asked for.
 * @throws CairnError FORBIDDEN
 */
function ownerFor(shell: PromotionDeps, { owner, name }: RefName, newName: string | undefined): PeerId {
  const hasKey = signersOf(shell).some(({ id }) => id === owner)
  if (hasKey && (newName ?? name) === name) return owner
  if (newName !== undefined || !shell.claimer.shared) return shell.claimer.id
  const argument = refNameArgument(name)
  throw new CairnError(
    'FORBIDDEN',
    `${fromRefName(name)} was not promoted: this node lacks its key, ${owner}`,
    {
      hint:
        `with that key, run cairn --key KEY mirror promote ${argument}; ` +
        `to make a copy instead, run cairn mirror promote ${argument} --name NEW`
    }
  )
}

function completeRecordOf({ complete, ref }: Mirror): RefRecord {
  if (complete !== undefined) return complete.record
  throw new CairnError('NOT_FOUND', `the mirror of ${fromRefName(ref.name)} has no complete state yet`, {
    hint: 'cairn mirror ls shows its progress'
  })
}

/** The new voters are online nodes, and one that has failed a moment ago still counts as online. */
async function untilFailuresDetected(shell: PromotionDeps, { root }: RefRecord): Promise<void> {
  const keys = [keyOf(CID.decode(root as Uint8Array))]
  const untilMs = monotonicMs() + DETECTION_MS
  while ((await inquire(shell, keys)).silent.length > 0 && monotonicMs() < untilMs)
    await delay(INQUIRY_INTERVAL_MS)
}

/**
 * A copy must neither replace nor hide a name of the same user, nor take that of a pin or an internal ref.
 * @throws CairnError BAD_NAME, BAD_REQUEST
 */
async function checkCopyName(shell: PromotionDeps, target: RefName): Promise<void> {
  const { name } = target
  if (recordType({ name, metadata: [] }) !== 'name' || parseCid(name.split('~')[0] as string) !== undefined) {
    throw new CairnError('BAD_NAME', `nothing was promoted: the name ${fromRefName(name)} is reserved`, {
      hint: 'give the copy another name: --name NEW'
    })
  }
  const own = signersOf(shell).map(({ id }) => id)
  for (const owner of new Set(own.includes(target.owner) ? own : [target.owner])) {
    if ((await shell.refs.get({ owner, name }, { leavesLog: true }))?.root !== undefined)
      throw nameInUse(target)
  }
}

function nameInUse({ name }: RefName): CairnError {
  return new CairnError('BAD_REQUEST', `nothing was promoted: the name ${fromRefName(name)} already exists`, {
    hint: 'give the copy another name: --name NEW'
  })
}

/** Lets the mirror fetch what the online nodes still have, so that no update becomes a fork without need. */
async function catchUp(shell: PromotionDeps, mirror: Mirror): Promise<void> {
  await shell.refs.get(mirror.ref, { latest: true }).catch((error: unknown) => {
    if (!CairnError.is(error)) throw error // a missing quorum is the usual reason for a promotion
  })
  const latest = bestRef(shell.core.refs, mirror.id)
  if (latest?.root === undefined) return
  const untilMs = monotonicMs() + CATCH_UP_MS
  const isBehind = () => compareRefs(completeRecordOf(mirror), latest) < 0
  while (isBehind() && mirror.phase !== 'resting' && monotonicMs() < untilMs) await delay(POLL_MS)
}

/** Waits until no write or release is running. A fetch may go on, because the complete root stays. */
async function untilSettled(mirror: Mirror): Promise<void> {
  const untilMs = monotonicMs() + SETTLE_MS
  while (mirror.phase === 'keeping' || mirror.phase === 'freeing') {
    if (monotonicMs() > untilMs) {
      throw new CairnError('BUSY', 'the mirror is still releasing an earlier state', {
        hint: 'try again in a minute'
      })
    }
    await delay(POLL_MS)
  }
}

/** The record for a client that signs with its own key. */
async function draft({ refs }: PromotionDeps, target: RefName, promoted: RefRecord): Promise<Uint8Array> {
  const recoveryId = randomBytes(4).toString('hex')
  const drafted = await refs.draft({ ...target, root: 'same', recover: true, recoveryId, promoted })
  if (drafted.type === 'draft') return drafted.body
  if (drafted.type === 'moved') throw nameInUse(target)
  throw new CairnError(
    'TOO_FEW_REPLICAS',
    `${fromRefName(target.name)} was not promoted: no node has answered`,
    {
      hint: 'try again; cairn peers shows which nodes are online'
    }
  )
}

/** The mirror's state, and the later updates that this node knows of. */
function originOf({ core }: PromotionDeps, mirror: Mirror, known: RefView | undefined): Promoted {
  const record = completeRecordOf(mirror)
  const lag = mirrorLag(mirror, monotonicMs() - core.stalledMs)
  const past = known === undefined ? [] : [known, ...known.history]
  const beyond = past
    .filter(({ sequence }) => known?.epoch !== record.epoch || sequence > record.sequence)
    .map(({ sequence, root }) => (root === undefined ? { sequence } : { sequence, root }))
    .sort((a, b) => a.sequence - b.sequence)
  return {
    ...mirror.ref,
    epoch: record.epoch,
    sequence: record.sequence,
    root: CID.decode(record.root as Uint8Array),
    record: record.hash,
    behind: {
      updates: lag.updates ?? 0,
      ms: Math.round(lag.ms),
      ...(lag.lastReplyMs === undefined ? {} : { heardMs: Math.round(lag.lastReplyMs) }),
      beyond,
      begun: known?.rivals.length ?? 0
    }
  }
}
