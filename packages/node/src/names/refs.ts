/**
 * Ref API of a node, and the I/O for the core's ref actions. Serves reads, updates with the node's keys, and
 * the two halves of an update for clients with their own key: drafting and proposing.
 */
import { systemRuntime } from '@cairn/blocks'
import {
  bestRef,
  createCommitPauses,
  distancesOf,
  type RefAction,
  type RefRecord,
  refId,
  toReplace,
  unkeptRefs
} from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { coalesce } from '../base/batcher.ts'
import { asCairnError } from '../base/errors.ts'
import type { RefFiles } from '../home/ref-files.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { Shell } from '../shell/shell.ts'
import type { NodeRefs, RefName } from '../shell/subsystems.ts'
import { handOverRoots } from './collector-handover.ts'
import { servePauses } from './commit-pauses.ts'
import { createDirectUploads } from './direct-uploads.ts'
import { createNameFallbacks } from './fallbacks.ts'
import { latestNames, namesIn, recordsIn } from './listing.ts'
import { createMissedClaims } from './missed-claims.ts'
import { createBucketLogs, listFolded, withLogFolded } from './open-logs.ts'
import { admitInline, reportSpace } from './payload-space.ts'
import { createRenewals } from './reconfiguration.ts'
import { createRefClaims } from './ref-claims.ts'
import {
  checkClaims,
  checkFallbacks,
  claimForks,
  claimKnownForks,
  collectorsOf,
  collectRef,
  finalEntry
} from './ref-gc.ts'
import { getRef } from './ref-reads.ts'
import { type ActionOf, ask, background, type RefStateDeps, type State } from './ref-state.ts'
import { draftOf, proposeRef, renewRef, setRef } from './ref-updates.ts'
import { changeOf, draftView, recordView } from './ref-views.ts'
import { openReferenceIndexes } from './reference-indexes.ts'
import { releaseNow } from './release-now.ts'
import { createReplicaChanges } from './replica-changes.ts'
import { createTombstoneWriter } from './tombstones.ts'
import { nameClaimer } from './trees.ts'

type RefsDeps = RefStateDeps & Pick<Shell, 'home' | 'counters'>

/**
 * Interval between checks of local claims that may have to end, ms. A guess: other nodes end most of them.
 */
const SCAN_MS = 20_000

const BEHIND_TEXT =
  'the names on this node are damaged or were restored from a backup. It votes again once it has copied ' +
  'them from a majority of the other nodes'

export function createNodeRefs(shell: () => RefsDeps, files: RefFiles, home: string): NodeRefs {
  const indexes = openReferenceIndexes(shell, home)
  const tombstones = createTombstoneWriter(shell, indexes)
  const claims = createRefClaims(shell, home, (released, best) => handOverRoots(state, released, best))
  const fallbacks = createNameFallbacks({ shell, home, claims, tombstones })
  const state: State = {
    shell,
    files,
    tombstones,
    indexes,
    claims,
    fallbacks,
    missedClaims: createMissedClaims(shell),
    replicaChanges: createReplicaChanges(shell, home, claims),
    waiting: new Map(),
    nextRequest: 1,
    checking: undefined
  }
  const uploads = createDirectUploads(state, home)
  const renew = createRenewals(
    (ref: RefName) => renewRef(state, ref),
    (text) => shell().log('warn', text),
    { nowMs: monotonicMs, nameOf: (peer) => shell().nameOf(peer) }
  )
  /** Every small write looks at its bucket's record. */
  const views = new WeakMap<RefRecord, RefRecordView>()
  let isBehind = false
  let timer: NodeJS.Timeout | undefined
  return {
    logs: createBucketLogs(state),
    pauses: createCommitPauses(systemRuntime, () => distancesOf(shell().core).slackMs()),
    async get(ref, { latest = false, leavesLog = false } = {}) {
      const found = await getRef(state, ref, latest)
      return leavesLog ? found : await withLogFolded(state, found, latest)
    },
    async set(name, request, by = shell(), updateOptions = {}) {
      // This node's vote carries the time, which may have jumped since the last scan, as after a suspension.
      shell().dispatch({ type: 'ref-clock', atMs: Date.now() })
      return await setRef(state, name, { request, by, means: updateOptions })
    },
    draft: async (want) => draftView(await draftOf(state, want)),
    propose: (bytes, name, updateOptions = {}) => proposeRef(state, bytes, { name, means: updateOptions }),
    async list(owner, { latest = false, checkpoints = false } = {}) {
      const list = () => ask<'refs-listed'>(state, { type: 'ref-list', owner })
      const names = async () => namesIn(shell(), await list())
      if (!latest) return await (checkpoints ? listFolded(state, names, (all) => all) : names())
      return await latestNames({ ...shell(), refs: { get: (ref) => getRef(state, ref, true) } }, list)
    },
    records() {
      const list = async () => {
        const listed = await ask<'refs-listed'>(state, { type: 'ref-list', owner: undefined })
        return { records: recordsIn(shell(), listed), responders: listed.responders }
      }
      return listFolded(state, list, ({ records }) => records)
    },
    local(ref) {
      const record = bestRef(shell().core.refs, refId(ref, shell().crypto.sha256))
      if (record !== undefined && !views.has(record)) views.set(record, recordView(shell(), record))
      return record && views.get(record)
    },
    admit(message) {
      reportSpace(shell(), files)
      return admitInline(files, message)
    },
    reconfigure: (ref) => renewRef(state, ref),
    perform(action) {
      if (action.type === 'persist-boot' && action.isBehind !== isBehind) {
        isBehind = action.isBehind
        if (isBehind) shell().log('warn', BEHIND_TEXT)
        else shell().log('info', 'this node has caught up on the names, and votes again')
      }
      if (action.type === 'renew-ref') background(state, renew(action))
      else perform(state, action)
    },
    async endReplacedClaims(ref) {
      const best = bestRef(shell().core.refs, refId(ref, shell().crypto.sha256))
      for (const one of best === undefined ? [] : toReplace(nameClaimer(shell()), best))
        await tombstones.end(one)
    },
    claims,
    claimedStates: fallbacks.claimedStates,
    uploads,
    releaseNow: coalesce((scope) => releaseNow(state, scope)),
    dropUnusedIndexes: () => state.indexes.dropUnused(collectorsOf(state)),
    claimForks: () => claimKnownForks(state),
    finalEntry: (id) => finalEntry(state, id, true),
    start() {
      shell().dispatch({ type: 'ref-clock', atMs: Date.now() })
      reportSpace(shell(), files)
      uploads.start()
      fallbacks.start()
      servePauses(shell())
      timer = setInterval(() => scan(state), SCAN_MS)
      timer.unref()
    },
    close(error) {
      clearInterval(timer)
      uploads.close()
      for (const { id, bytes } of unkeptRefs(shell().core.refs)) files.persistSoon(id, bytes)
      background(state, files.close())
      background(state, indexes.close())
      for (const { reject } of state.waiting.values()) reject(error)
      state.waiting.clear()
    }
  }
}

function perform(state: State, action: Exclude<RefAction, { type: 'send' | 'renew-ref' }>): void {
  const { files, waiting } = state
  switch (action.type) {
    case 'persist-ref':
      if (action.awaited) background(state, confirm(state, action.token, persist(files, action)))
      else files.persistSoon(action.id, action.bytes)
      return
    case 'log-blocks':
      state.shell().recordForeground()
      background(state, confirm(state, action.token, files.logBlocks(action.hash, action.blocks)))
      return
    case 'release-blocks':
      files.releaseBlocks(action.hash)
      return
    case 'drop-ref':
      background(state, files.drop(action.id))
      return
    case 'persist-boot':
      background(state, confirm(state, action.token, files.persistBoot(action.boot, action.bytes)))
      return
    case 'collect-ref':
      background(state, collectRef(state, action))
      return
    case 'claim-forks':
      background(state, claimForks(state, action))
      return
    case 'ref-changed':
      state.claims.standBy(action.record)
      state.fallbacks.observe(action.record)
      state.missedClaims.observe(action.record)
      state.shell().events.emit({ type: 'ref', ...changeOf(action), atMs: Date.now() })
      return
    default:
      waiting.get(action.request)?.resolve(action)
      waiting.delete(action.request)
  }
}

async function persist(files: RefFiles, { id, bytes, barrier }: ActionOf<'persist-ref'>): Promise<void> {
  if (barrier === true) await files.flush()
  await files.persist(id, bytes)
}

/** Reports the end of a write to the core, if it has asked for that with a token. */
async function confirm({ shell }: State, token: number | undefined, write: Promise<void>): Promise<void> {
  if (token === undefined) return await write
  try {
    await write
    shell().dispatch({ type: 'ref-persisted', token, atMs: Date.now() })
  } catch (error) {
    const failed = asCairnError(error).message
    shell().log('error', `could not save a name: ${failed}`)
    shell().dispatch({ type: 'ref-persisted', token, atMs: Date.now(), failed })
  }
}

function scan(state: State): void {
  state.shell().dispatch({ type: 'ref-clock', atMs: Date.now() })
  reportSpace(state.shell(), state.files)
  state.checking ??= checkFallbacks(state)
    .finally(() => checkClaims(state))
    .finally(() => {
      state.checking = undefined
    })
  background(state, state.checking)
  background(state, state.missedClaims.restore())
  background(state, state.replicaChanges.resume())
  background(state, state.indexes.prune(collectorsOf(state)))
}
