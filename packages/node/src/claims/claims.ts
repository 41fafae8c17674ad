/** Entry point of the claims subsystem: creates its parts, and routes each call to its stage. */
import {
  adoptedUploads,
  bestRef,
  createLru,
  knownEntry,
  type RefRecord,
  refId,
  resolvesOtherForks,
  toReplace,
  UPLOAD_TOMBSTONE_SEQUENCE
} from '@cairn/core'
import { coalesce } from '../base/batcher.ts'
import { titleOf } from '../health/name-status.ts'
import { background } from '../shell/background.ts'
import type { NodeClaims } from '../shell/claims.ts'
import type { ClaimsAction } from '../shell/names.ts'
import type { RefName } from '../shell/reads.ts'
import { openClaimedRoots } from './claimed-roots.ts'
import { isCollectorOf } from './collector.ts'
import {
  claimAgain,
  claimCommitted,
  claimForks,
  claimProposal,
  logRetained,
  type PossibleLosses
} from './commit-claims.ts'
import { createDirectUploads } from './direct-uploads.ts'
import { createNameFallbacks } from './fallbacks.ts'
import { endLeak, serveUploadQueries } from './leaked-claims.ts'
import { type CollectorOf, openReferenceIndexes } from './reference-indexes.ts'
import { releaseLoggedRoots, releaseRecord } from './release.ts'
import { releaseNow } from './release-now.ts'
import { collect, releaseDueFallbacks, releaseDueRoots } from './release-schedule.ts'
import { createReplicaChanges } from './replica-changes.ts'
import type { ClaimingState, ClaimsComponents, ClaimsState } from './state.ts'
import { createTombstoneWriter } from './tombstones.ts'
import { nameClaimer } from './trees.ts'

/** Names whose last release is remembered. Any other looks up its whole history again. */
const RELEASED_HISTORIES_MAX = 1_024

export function createNodeClaims(shell: ClaimsComponents): NodeClaims {
  const home = shell.home.path
  let checkClaims: (() => void) | undefined
  const releaseState = createState(shell, home, (id) => {
    const name = bestRef(shell.core.refs, id)?.name
    shell.log(
      'error',
      `impossible reference count in ${name === undefined ? id : titleOf(name)}: nothing is deleted ` +
        'until all names are checked. Run cairn status, and report this as a bug'
    )
    checkClaims?.()
  })
  const { claimedRoots, fallbacks, indexes } = releaseState
  const uploads = createDirectUploads(releaseState)
  const state: ClaimingState = { ...releaseState, shell: { ...shell, claims: { uploads } } }
  const replicaChanges = createReplicaChanges(
    { ...shell, claimAgain: (holding) => claims.claimAgain(holding) },
    home
  )
  const losses: PossibleLosses = { latest: async () => undefined, reclaimed: new Map() }
  let releasing: Promise<void> | undefined
  const claims: NodeClaims = {
    uploads,
    async claimProposal(record, last, added) {
      // A resolution ends the forks, and with them the mark's excuse for the blocks that they have released.
      const isResolution = last !== undefined && resolvesOtherForks(last, record)
      if (isResolution) await claimForksOf(state, knownEntry(shell.core.refs, record.id))
      await claimProposal(state, { record, last, added }, losses)
    },
    claimCommitted: (record) => claimCommitted(state, record),
    claimAgain: (holding) => claimAgain(state, holding),
    logRetained: (record) => logRetained(state, record),
    claimForks: () => claimKnownForks(state),
    beginReplicaChange: replicaChanges.begin,
    watchLosses(latestLoss) {
      losses.latest = latestLoss
    },
    onMiscount(check) {
      checkClaims = check
    },
    releaseRecord: (record, onProgress) => releaseRecord(state, record, { onProgress }),
    releaseLoggedRoots: (records) => releaseLoggedRoots(state, records),
    releaseReplaced: (pin) => releaseReplaced(state, pin),
    releaseUnused: (upload) =>
      state.tombstones.end({
        ...upload,
        kind: 'upload',
        sequence: UPLOAD_TOMBSTONE_SEQUENCE,
        live: false,
        except: []
      }),
    endLeak: (leak) => endLeak(state, leak),
    releaseNow: coalesce((scope) => releaseNow(state, replicaChanges, scope)),
    dropUnusedIndexes: () => indexes.dropUnused(collectorsOf(state)),
    claimedNames: claimedRoots.names,
    claimedStates: fallbacks.claimedStates,
    listedFallbacks: fallbacks.listed,
    observe(record) {
      claimedRoots.standBy(record)
      if (isRemovalOfSibling(shell, record)) claimedRoots.setDue(record.id)
      fallbacks.observe(record)
      background(shell, uploads.creations.observe(record))
      const adopted = adoptedUploads(record, shell.claimer.id)
      background(shell, shell.uploads.confirm([...adopted.uploads, ...adopted.past]))
    },
    perform(action) {
      background(shell, action.type === 'collect-ref' ? collect(state, action) : protectForks(state, action))
    },
    scan() {
      releasing ??= releaseDueFallbacks(state)
        .finally(() => releaseDueRoots(state))
        .finally(() => {
          releasing = undefined
        })
      background(shell, releasing)
      background(shell, replicaChanges.resume())
      background(shell, indexes.prune(collectorsOf(state)))
    },
    start() {
      uploads.start()
      fallbacks.start()
      serveUploadQueries(state)
    },
    close() {
      uploads.close()
      background(shell, indexes.close())
    }
  }
  return claims
}

function createState(shell: ClaimsComponents, home: string, onMiscount: (id: string) => void): ClaimsState {
  const indexes = openReferenceIndexes(shell, home)
  const tombstones = createTombstoneWriter(shell, indexes, onMiscount)
  const claimedRoots = openClaimedRoots(shell, home)
  return {
    shell,
    indexes,
    tombstones,
    claimedRoots,
    releasedHistories: createLru({ max: RELEASED_HISTORIES_MAX }),
    fallbacks: createNameFallbacks({ shell, home, claimedRoots, tombstones })
  }
}

/** This node may have claimed a sibling's pin, whose own removal ends only the claims that it has adopted. */
function isRemovalOfSibling({ siblings }: ClaimsComponents, { owner, root }: RefRecord): boolean {
  return root === undefined && siblings.signers().some(({ id }) => id === owner)
}

async function protectForks(
  state: ClaimingState,
  action: ClaimsAction & { type: 'claim-forks' }
): Promise<void> {
  let complete = false
  try {
    complete = await claimForks(state, action)
  } finally {
    state.shell.dispatch({ type: 'forks-claimed', id: action.best.id, complete })
  }
}

async function claimKnownForks(state: ClaimingState): Promise<void> {
  for (const { entry } of [...state.shell.core.refs.table.stored.values()]) await claimForksOf(state, entry)
}

async function claimForksOf(state: ClaimingState, entry: ReturnType<typeof knownEntry>): Promise<void> {
  const { id, claimer } = state.shell
  const forks = entry?.forks.map(({ record }) => record) ?? []
  const best = entry?.best?.record
  if (best && forks.length > 0 && (claimer.shared || best.owner === id))
    await claimForks(state, { best, forks })
}

async function releaseReplaced({ shell, tombstones }: ClaimsState, pin: RefName): Promise<void> {
  const best = bestRef(shell.core.refs, refId(pin, shell.crypto.sha256))
  for (const plan of best === undefined ? [] : toReplace(nameClaimer(shell), best)) await tombstones.end(plan)
}

function collectorsOf({ shell }: ClaimsState): CollectorOf {
  return (id) => {
    const best = bestRef(shell.core.refs, id)
    if (best !== undefined && best.root === undefined) return 'removed'
    return best !== undefined && isCollectorOf(shell, best) ? 'here' : 'elsewhere'
  }
}
