/**
 * Ref API of a node, and the I/O for the core's ref actions. Serves reads, updates with the node's keys, and
 * the two halves of an update for clients with their own key: drafting and proposing.
 */
import { systemRuntime } from '@cairn/blocks'
import {
  bestRef,
  CairnError,
  createCommitPauses,
  distancesOf,
  LISTING_KEYS,
  type RefAction,
  type RefRecord,
  refId,
  unkeptRefs
} from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { asCairnError, attempt } from '../base/errors.ts'
import type { RefFiles } from '../home/ref-files.ts'
import { background } from '../shell/background.ts'
import { explainingExclusion } from '../shell/exclusion.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { ClaimsAction, NodeRefs } from '../shell/names.ts'
import type { RefName } from '../shell/reads.ts'
import { createArchiveRepair } from './archive-repair.ts'
import { createArchiveSync } from './archive-sync.ts'
import { createArchiveWaking } from './archive-waking.ts'
import { servePauses } from './commit-pauses.ts'
import { finalEntry, finalRecord, finalRecords, isAbsent } from './final-records.ts'
import { createGoneSync } from './gone-sync.ts'
import { fenceUpload, raiseHorizon } from './horizon.ts'
import { latestNames } from './listing.ts'
import { createBucketLogs, listFolded, withLogFolded } from './open-logs.ts'
import { createPinRetirement } from './pin-retirement.ts'
import { createPutIds } from './put-ids.ts'
import { createRenewals } from './reconfiguration.ts'
import { getRef } from './ref-reads.ts'
import { type ActionOf, ask, type RefsComponents, type RefsState } from './ref-state.ts'
import { draftOf, proposeRef, renewRef, setRef } from './ref-updates.ts'
import { changeOf, draftView, recordView } from './ref-views.ts'
import { selectRecords, selectRefs } from './selection.ts'

/**
 * Interval between scans, ms. A scan gives the core the wall clock and the free space, and looks for claims
 * that may have to end. A guess: the collectors end most of them sooner.
 */
const SCAN_MS = 20_000

const BEHIND_TEXT =
  'the names on this node are damaged or were restored from a backup. It votes again once it has copied ' +
  'them from a majority of the other nodes'

export function createNodeRefs(shell: RefsComponents, files: RefFiles): NodeRefs {
  const renew = createRenewals(
    (ref: RefName) => renewRef(state, ref),
    (text) => shell.log('warn', text),
    { nowMs: monotonicMs, nameOf: (peer) => shell.nameOf(peer) }
  )
  /** Every small write looks at its bucket's record. */
  const views = new WeakMap<RefRecord, RefRecordView>()
  let isBehind = false
  let timer: NodeJS.Timeout | undefined
  const plain: NodeRefs = {
    logs: createBucketLogs(shell, files),
    pauses: createCommitPauses(systemRuntime, () => distancesOf(shell.core).slackMs()),
    async get(ref, { latest = false, leavesLog = false } = {}) {
      const found = await getRef(state, ref, latest)
      return leavesLog ? found : await withLogFolded(state, found, latest)
    },
    async set(name, request, by = shell, updateOptions = {}) {
      // This node's vote carries the time, which may have jumped since the last scan, as after a suspension.
      shell.dispatch({ type: 'ref-clock', atMs: Date.now() })
      return await setRef(state, name, { request, by, updateOptions })
    },
    draft: async (want) => draftView(await draftOf(state, want, { isForClient: true })),
    propose: (bytes, name, updateOptions = {}) => proposeRef(state, bytes, { name, updateOptions }),
    async list(owner, { latest = false, keys = [LISTING_KEYS.names] } = {}) {
      if (!latest) return (await selectRefs(state, [owner], { keys })).refs
      const list = (currentOnly: boolean) =>
        ask<'refs-listed'>(state, { type: 'ref-list', owner, currentOnly, withoutPins: true })
      return await latestNames({ ...shell, refs: { get: (ref) => getRef(state, ref, true) } }, list)
    },
    page(owners, selection, { checkpoints = false } = {}) {
      const select = () => selectRefs(state, owners, selection)
      return checkpoints ? listFolded(state, select, ({ refs }) => refs) : select()
    },
    recordPage: (owner, selection) => selectRecords(state, owner, selection),
    async stored(owners, keys) {
      return (await selectRefs(state, owners, { keys }, { isLocal: true })).refs
    },
    async shareArchive(peer) {
      // A node with a failed disk must be able to leave. It has sent its latest records to their voters.
      await attempt(shell, 'the latest pins are left out of the handover', files.checkpoint)
      await sync.compareWith(peer)
    },
    checkArchive: (signal) => repair.checkNow(signal),
    learnDroppedPins: () => goneSync.exchangeWithAll(),
    newPutId: createPutIds(shell),
    local(ref) {
      const record = bestRef(shell.core.refs, refId(ref, shell.crypto.sha256))
      if (record !== undefined && !views.has(record)) views.set(record, recordView(shell, record))
      return record && views.get(record)
    },
    reconfigure: (ref) => renewRef(state, ref),
    perform(action) {
      if (action.type === 'persist-boot' && action.isBehind !== isBehind) {
        isBehind = action.isBehind
        if (isBehind) shell.log('warn', BEHIND_TEXT)
        else shell.log('info', 'this node has caught up on the names, and votes again')
      }
      if (action.type === 'renew-ref') background(shell, renew(action))
      else if (action.type === 'tend-archive') {
        retire(action.retired)
        goneSync.tend()
        waking.tend(action.view)
        sync.tend()
        repair.tend()
      } else perform(state, action)
    },
    finalEntry: (id) => finalEntry(state, id, true),
    isAbsent: (id) => isAbsent(state, id),
    finalRecords: (id, options) => finalRecords(state, id, options),
    finalRecord: (record) => finalRecord(state, record),
    raiseHorizon: (record, sequence) => raiseHorizon(state, record, sequence),
    fenceUpload: (upload) => fenceUpload(state, upload),
    start() {
      shell.dispatch({ type: 'ref-clock', atMs: Date.now() })
      servePauses(state.shell)
      timer = setInterval(() => scan(state), SCAN_MS)
      timer.unref()
    },
    close(error) {
      clearInterval(timer)
      waking.stop()
      sync.stop()
      repair.stop()
      for (const write of unkeptRefs(shell.core.refs)) files.persistSoon(write.id, write.bytes, write)
      background(state.shell, files.close())
      for (const { reject } of state.waiting.values()) reject(error)
      state.waiting.clear()
    }
  }
  const refs = explainingExclusion(plain, shell)
  const state: RefsState = { shell: { ...shell, refs }, files, waiting: new Map(), nextRequest: 1 }
  const waking = createArchiveWaking(shell, files.archive)
  const sync = createArchiveSync(state)
  const repair = createArchiveRepair(shell, files.archive)
  const goneSync = createGoneSync(state)
  const retire = createPinRetirement(state)
  state.catchUpOnDrops = goneSync.catchUp
  files.onArchived((token) => shell.dispatch({ type: 'ref-archived', token }))
  return refs
}

function perform(
  state: RefsState,
  action: Exclude<RefAction, { type: 'send' | 'renew-ref' | 'tend-archive' } | ClaimsAction>
): void {
  const { files, waiting } = state
  switch (action.type) {
    case 'persist-ref':
      if (action.awaited) background(state.shell, confirm(state, action.token, persist(files, action)))
      else files.persistSoon(action.id, action.bytes, action)
      return
    case 'drop-ref':
      background(state.shell, files.drop(action.id))
      return
    case 'persist-boot':
      background(state.shell, confirm(state, action.token, files.persistBoot(action.boot, action.bytes)))
      return
    case 'ref-changed':
      state.shell.claims.observe(action.record)
      state.shell.events.emit({ type: 'ref', ...changeOf(action), atMs: Date.now() })
      return
    case 'scan-archive':
      background(state.shell, scanArchive(state, action))
      return
    default: {
      const failure = failureOf(files, action)
      if (failure === undefined) waiting.get(action.request)?.resolve(action)
      else waiting.get(action.request)?.reject(unreadable(failure))
      waiting.delete(action.request)
    }
  }
}

async function scanArchive({ shell, files }: RefsState, { token, query }: ActionOf<'scan-archive'>) {
  const result = await files.archive.scan(query).catch((error) => ({ failure: asCairnError(error).message }))
  shell.dispatch({ type: 'ref-archive-scanned', token, result })
}

/** A ref that is not found while the archive cannot be read may still exist. */
function failureOf({ archive }: RefFiles, answer: RefAction): string | undefined {
  if (answer.type === 'refs-unlisted') return answer.failure
  const isNotFound = answer.type === 'ref-read-finished' && answer.entry.best === undefined
  return isNotFound && !archive.isAvailable() ? 'its table is being reopened or repaired' : undefined
}

function unreadable(failure: string): CairnError {
  return new CairnError('BUSY', `this node cannot read its pins now: ${failure}`, {
    hint: 'try again, or use another node'
  })
}

async function persist(files: RefFiles, write: ActionOf<'persist-ref'>): Promise<void> {
  if (write.barrier === true) await files.flush()
  await files.persist(write.id, write.bytes, write)
}

/** Reports the end of a write to the core, if it has asked for that with a token. */
async function confirm({ shell }: RefsState, token: number | undefined, write: Promise<void>): Promise<void> {
  if (token === undefined) return await write
  try {
    await write
    shell.dispatch({ type: 'ref-persisted', token, atMs: Date.now() })
  } catch (error) {
    const failed = asCairnError(error).message
    shell.log('error', `could not save a name: ${failed}`)
    shell.dispatch({ type: 'ref-persisted', token, atMs: Date.now(), failed })
  }
}

function scan(state: RefsState): void {
  state.shell.dispatch({ type: 'ref-clock', atMs: Date.now() })
  state.shell.claims.scan()
}
