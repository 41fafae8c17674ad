/**
 * Promotion of a mirror to a primary: claims its last complete root for a new ref on this disk, then commits
 * that ref's first record with this node as the only voter. It works while all other nodes are offline. Known
 * later updates are reported, and recorded in the metadata.
 */
import type { Promoted } from '@cairn/blocks'
import {
  CairnError,
  checkRefName,
  encodeRefBody,
  fromRefName,
  LINEAGE_PREFIX,
  type Mirror,
  mirrorLag,
  type PeerId,
  promotedBody,
  refId,
  signRef
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { PromoteRequest, Promotion } from '../api/mirrors.ts'
import type { RefView } from '../api/refs.ts'
import { withoutPin } from '../claims/pin-record.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { Shell } from '../shell/shell.ts'
import { type BucketGuardDeps, withDerivedFields } from './bucket-guard.ts'

type PromotionDeps = Pick<Shell, 'id' | 'crypto' | 'core' | 'refs' | 'dispatch'> & BucketGuardDeps

/** Timeout for the mirror's release to finish, ms. A large index takes seconds. */
const SETTLE_MS = 60_000
const POLL_MS = 20
/** Maximum later roots listed in the promoted ref's metadata. They fit a value of 512 bytes. */
const BEYOND_NAMED_MAX = 7

type RefName = { owner: PeerId; name: string }

/** @throws NOT_FOUND, BAD_REQUEST, BUSY */
export async function promote(
  shell: PromotionDeps,
  mirror: Mirror,
  { name = mirror.ref.name, owner = shell.id }: PromoteRequest
): Promise<Promotion> {
  const next = { owner, name: checkRefName(name) }
  const { id } = mirror
  shell.dispatch({ type: 'mirror-hold', id, isFrozen: true })
  try {
    const [known] = await Promise.all([
      shell.refs.get(mirror.ref),
      isNew(shell, mirror.ref, next),
      untilSettled(mirror)
    ])
    const { complete } = mirror
    if (complete === undefined) {
      throw new CairnError('NOT_FOUND', `the mirror of ${mirror.ref.name} has no complete state yet`, {
        hint: 'cairn mirror ls shows its progress'
      })
    }
    const from = lineageOf(shell, mirror, known)
    const lineage = written(from)
    const { record: old } = complete
    const named = { ...old, metadata: withoutPin(old) }
    const body = await withDerivedFields(
      shell,
      promotedBody({ ...next, self: shell.id, from: named, lineage })
    )
    if (owner !== shell.id) return { type: 'draft', body: encodeRefBody(body), from }
    const record = signRef(body, shell.crypto)
    const outcome = await shell.refs.propose(record.bytes)
    if (outcome.type !== 'acknowledged') {
      throw new CairnError('REF_CONFLICT', `${fromRefName(name)} was not promoted: ${outcome.type}`, {
        hint: 'choose another name with --name'
      })
    }
    const ref = await shell.refs.get(next)
    if (ref === undefined) throw new TypeError('a ref that was acknowledged here is not known here')
    return { type: 'promoted', ref, from }
  } finally {
    shell.dispatch({ type: 'mirror-hold', id, isFrozen: false })
  }
}

/** Checks that the target ref does not exist yet: an existing ref must be updated instead. */
async function isNew(shell: PromotionDeps, old: RefName, next: RefName): Promise<void> {
  const same = refId(next, shell.crypto.sha256) === refId(old, shell.crypto.sha256)
  if (!same && (await shell.refs.get(next)) === undefined) return
  throw new CairnError('BAD_REQUEST', `that owner already has a name ${next.name}`, {
    hint: 'give the new one another name or key: --name, --key'
  })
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
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
  }
}

function lineageOf({ core }: PromotionDeps, mirror: Mirror, known: RefView | undefined): Promoted {
  const { record } = mirror.complete as NonNullable<Mirror['complete']>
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

/** Encodes the promotion as ref metadata. */
function written({ owner, name, epoch, sequence, record, behind }: Promoted) {
  const { beyond, ...numbers } = behind
  const named = beyond.slice(-BEYOND_NAMED_MAX).map((past) => `${past.sequence} ${past.root ?? 'removed'}`)
  const entries = {
    owner,
    name,
    at: `${epoch}.${sequence}`,
    record,
    behind: JSON.stringify(numbers),
    beyond: named.join(', ')
  }
  return Object.entries(entries).map(([key, value]) => ({ key: `${LINEAGE_PREFIX}${key}`, value }))
}
