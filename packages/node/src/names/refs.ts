/**
 * Ref API of a node, and the I/O for the core's ref actions. Serves reads, updates with the node's keys, and
 * the two halves of an update for clients with their own key: drafting and proposing.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { promiseTask, runTask, systemRuntime } from '@cairn/blocks'
import {
  bestRef,
  CairnError,
  checkRefName,
  DIRECTORY_NAME,
  equalBytes,
  fromRefName,
  guardRefUpdate,
  type InlineBlock,
  isFinal,
  isInline,
  newRefWriter,
  noQuorum,
  onRefWriter,
  type PeerId,
  quorumCount,
  type RefAction,
  type RefEntry,
  type RefEvent,
  type RefRecord,
  type RefResult,
  type RefStep,
  type RefWant,
  readLatestRef,
  readRef,
  reconfigurationOf,
  refFailure,
  refId,
  signRef,
  toLetGo,
  toReplace,
  unkeptRefs
} from '@cairn/core'
import type { RefAsked, RefOutcome, RefRecordView, RefUpdate, RefView } from '../api/refs.ts'
import { asCairnError } from '../base/errors.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { RefFiles } from '../home/ref-files.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { Shell } from '../shell/shell.ts'
import type { NodeRefs, RefName, RefUpdateOptions } from '../shell/subsystems.ts'
import { admitInline, canInline, claimInline, reportSpace } from './inline-commit.ts'
import { latestNames, namesIn } from './listing.ts'
import { createRenewals } from './reconfiguration.ts'
import { createRefClaims, type RefClaims } from './ref-claims.ts'
import { changeOf, draftView, outcomeView, recordView, rootText, updateOf, viewOf } from './ref-views.ts'
import { createTombstoneWriter, type TombstoneWriter } from './tombstones.ts'
import { nameClaimer } from './trees.ts'

type RefsDeps = Pick<
  Shell,
  | 'id'
  | 'network'
  | 'crypto'
  | 'claimer'
  | 'core'
  | 'store'
  | 'transport'
  | 'uploads'
  | 'reads'
  | 'events'
  | 'trusted'
  | 'dispatch'
  | 'noteForeground'
  | 'changed'
  | 'during'
  | 'usable'
  | 'nameOf'
  | 'log'
>

/**
 * Interval between checks of local claims that may have to end, ms. A guess: other nodes end most of them.
 */
const LOOK_MS = 20_000

type Told<T extends RefAction['type']> = RefAction & { type: T }
type Question =
  Extract<RefEvent, { request: number }> extends infer E
    ? E extends RefEvent
      ? Omit<E, 'request'>
      : never
    : never

interface Waiting {
  resolve(action: RefAction): void
  reject(error: unknown): void
}

/** State shared by the functions below. */
interface State {
  shell(): RefsDeps
  files: RefFiles
  ending: TombstoneWriter
  claims: RefClaims
  /** Pending requests to the core, by id. */
  waiting: Map<number, Waiting>
  nextRequest: number
  /** The running check of local claims. */
  checking: Promise<void> | undefined
}

export function createNodeRefs(shell: () => RefsDeps, files: RefFiles, home: string): NodeRefs {
  const ending = createTombstoneWriter(shell, home)
  const claims = createRefClaims(shell, home, ending.end)
  const state: State = {
    shell,
    files,
    ending,
    claims,
    waiting: new Map(),
    nextRequest: 1,
    checking: undefined
  }
  const renew = createRenewals(
    (ref: RefName) => renewRef(state, ref),
    (text) => shell().log('warn', text),
    { nowMs: monotonicMs, nameOf: (peer) => shell().nameOf(peer) }
  )
  /** Every small write looks at its bucket's record. */
  const views = new WeakMap<RefRecord, RefRecordView>()
  let timer: NodeJS.Timeout | undefined
  return {
    get: (ref, { latest = false } = {}) => getRef(state, ref, latest),
    set: (name, asked, by = shell(), means = {}) => setRef(state, name, { asked, by, means }),
    draft: async (want) => draftView(await draftOf(state, want)),
    propose: (bytes, name, means = {}) => proposeRef(state, bytes, { name, means }),
    async list(owner, { latest = false } = {}) {
      const list = () => ask<'refs-listed'>(state, { type: 'ref-list', owner })
      if (!latest) return namesIn(shell(), await list())
      return await latestNames({ ...shell(), refs: { get: (ref) => getRef(state, ref, true) } }, list)
    },
    local(ref) {
      const record = bestRef(shell().core.refs, refId(ref, shell().crypto.sha256))
      if (record !== undefined && !views.has(record)) views.set(record, recordView(shell(), record))
      return record && views.get(record)
    },
    canInline(blocks) {
      reportSpace(shell(), files)
      return canInline(shell(), blocks)
    },
    admit(message) {
      reportSpace(shell(), files)
      return admitInline(files, message)
    },
    reconfigure: (ref) => renewRef(state, ref),
    perform(action) {
      if (action.type === 'renew-ref') background(state, renew(action))
      else perform(state, action)
    },
    async tidyPast(ref) {
      const best = bestRef(shell().core.refs, refId(ref, shell().crypto.sha256))
      for (const one of best === undefined ? [] : toReplace(nameClaimer(shell()), best)) await ending.end(one)
    },
    start() {
      shell().dispatch({ type: 'ref-clock', atMs: Date.now() })
      reportSpace(shell(), files)
      timer = setInterval(() => look(state), LOOK_MS)
      timer.unref()
    },
    close(error) {
      clearInterval(timer)
      for (const { id, bytes } of unkeptRefs(shell().core.refs)) files.note(id, bytes)
      background(state, files.close())
      for (const { reject } of state.waiting.values()) reject(error)
      state.waiting.clear()
    }
  }
}

/** Sends a request to the core, and resolves with the answering action of type `T`. */
function ask<T extends RefAction['type']>(state: State, question: Question): Promise<Told<T>> {
  state.shell().usable()
  const request = state.nextRequest++
  const { promise, resolve, reject } = Promise.withResolvers<RefAction>()
  state.waiting.set(request, { resolve, reject })
  state.shell().dispatch({ ...question, request } as RefEvent)
  return promise as Promise<Told<T>>
}

function background({ shell }: State, work: Promise<unknown>): void {
  const toLog = (error: unknown): void => shell().log('warn', asCairnError(error).message)
  void shell().during(work).catch(toLog)
}

function perform(state: State, action: Exclude<RefAction, { type: 'send' | 'renew-ref' }>): void {
  const { files, waiting } = state
  switch (action.type) {
    case 'keep-ref':
      if (action.awaited) background(state, confirm(state, action.token, keep(files, action)))
      else files.note(action.id, action.bytes)
      return
    case 'log-blocks':
      state.shell().noteForeground()
      background(state, confirm(state, action.token, files.logBlocks(action.hash, action.blocks)))
      return
    case 'release-blocks':
      files.releaseBlocks(action.hash)
      return
    case 'drop-ref':
      background(state, files.drop(action.id))
      return
    case 'keep-boot':
      background(state, files.keepBoot(action.boot, action.restored))
      return
    case 'tidy-ref':
      background(state, tidy(state, action))
      return
    case 'ref-changed':
      state.shell().events.emit({ type: 'ref', ...changeOf(action), atMs: Date.now() })
      return
    default:
      waiting.get(action.request)?.resolve(action)
      waiting.delete(action.request)
  }
}

function readEntry(state: State, ref: RefName, latest: boolean): Promise<Told<'ref-read-over'>> {
  const id = refId({ owner: ref.owner, name: checkRefName(ref.name) }, state.shell().crypto.sha256)
  return ask<'ref-read-over'>(state, { type: 'ref-read', id, latest, own: ref.owner === state.shell().id })
}

async function getRef(state: State, ref: RefName, latest: boolean): Promise<RefView | undefined> {
  if (latest) return await readLatest(state, ref, (entry) => entry.best && viewOf(state.shell(), entry, true))
  const { entry, quorum } = await readEntry(state, ref, false)
  return entry.best && viewOf(state.shell(), entry, quorum)
}

/** @param answer is called with an entry whose best record is final */
async function readLatest<T extends object | undefined>(
  state: State,
  ref: RefName,
  answer: (entry: RefEntry) => T
): Promise<T> {
  const reading = readLatestRef({
    runtime: systemRuntime,
    read: () => promiseTask(readEntry(state, ref, true)),
    *propose(record, why) {
      const proposing =
        why === 'finish' && isInline(record)
          ? claimAndPropose(state, record, undefined)
          : ask<'ref-updated'>(state, { type: 'ref-propose', record })
      return (yield* promiseTask(proposing)).outcome
    },
    *settle() {
      if (ref.owner !== state.shell().claimer.id) return false
      return (yield* promiseTask(renewRef(state, ref))).type === 'acknowledged'
    },
    answer
  })
  const view = await runTask(reading)
  if (view === 'no-quorum') throw unreadable(state.shell(), ref)
  if (view === 'split') throw split(ref.name)
  return view
}

interface Change {
  asked: RefAsked
  by: Pick<Claimer, 'id' | 'crypto'>
  means: RefUpdateOptions
}

async function setRef(state: State, name: string, { asked, by, means }: Change): Promise<RefUpdate> {
  const shell = state.shell()
  if (name === DIRECTORY_NAME && asked.root !== 'same') {
    throw new CairnError('BAD_NAME', `the name ${name} is reserved`, { hint: 'choose another name' })
  }
  const want = wantOf(by.id, checkRefName(name), asked)
  const result = await update(state, want, { crypto: by.crypto, ...means })
  if (result.type === 'acknowledged') return updateOf(shell, result)
  if (result.type !== 'too-few') throw refFailure(name, result, rootText)
  const silent = result.silent.map((peer) => shell.nameOf(peer as PeerId))
  throw refFailure(name, { ...result, silent }, rootText, votersOnline(shell, want))
}

async function proposeRef(
  state: State,
  bytes: Uint8Array,
  { name, means }: { name: string | undefined; means: RefUpdateOptions }
): Promise<RefOutcome> {
  const shell = state.shell()
  const record = readRef(bytes, shell.network.id, shell.crypto)
  if (name !== undefined && record.name !== name) {
    throw new CairnError(
      'BAD_REQUEST',
      `the record is for the name ${fromRefName(record.name)}, not for ${fromRefName(name)}`
    )
  }
  return outcomeView(shell, await vote(state, record, means))
}

/** Drives the core's writer through draft, sign and propose until it ends. */
async function update(
  state: State,
  want: RefWant,
  { crypto, ...means }: Pick<Claimer, 'crypto'> & RefUpdateOptions
): Promise<RefResult> {
  const { writer, step } = newRefWriter(want, Math.random)
  let next: RefStep = step
  while (next.type !== 'end') {
    if (next.type === 'draft') {
      if (next.afterMs > 0) await delay(next.afterMs)
      let draft = await draftOf(state, next.want)
      if (draft.type === 'draft' && want.owner === state.shell().claimer.id)
        draft = {
          ...draft,
          body: guardRefUpdate(draft.chain.at(-1)?.record, draft.body, means.bucket === true)
        }
      next = onRefWriter(writer, { type: 'drafted', draft })
    } else if (next.type === 'sign') {
      const record = signRef(next.body, { sha256: crypto.sha256, sign: crypto.sign })
      next = onRefWriter(writer, { type: 'signed', record })
    } else {
      next = onRefWriter(writer, { type: 'updated', outcome: await vote(state, next.record, means) })
    }
  }
  return next.result
}

async function draftOf(state: State, want: RefWant): Promise<Told<'ref-drafted'>['draft']> {
  return (await ask<'ref-drafted'>(state, { type: 'ref-draft', want })).draft
}

/** Claims what a record retains, proposes it, and releases what it no longer retains. */
async function vote(
  state: State,
  record: RefRecord,
  { added, onProgress }: RefUpdateOptions
): Promise<Told<'ref-updated'>['outcome']> {
  const shell = state.shell()
  const { outcome } = await claimAndPropose(state, record, added)
  if (outcome.type !== 'acknowledged') return outcome
  // A removed name is released at once. If that fails, the ref's garbage collection retries it.
  if (record.root === undefined) {
    await letGo(state, record, { expired: false, onProgress }).catch((error) => {
      shell.log('warn', asCairnError(error).message)
    })
  }
  // Only this node can end its own claims, and there may be no later update to trigger that.
  else if (!shell.claimer.shared && record.owner !== shell.id) {
    background(state, letGo(state, record, { expired: false }))
  }
  return outcome
}

/** Proposes a record with its blocks, or else after storing and claiming them. */
async function claimAndPropose(
  state: State,
  record: RefRecord,
  added: RefUpdateOptions['added']
): Promise<Told<'ref-updated'>> {
  const shell = state.shell()
  const isMarked = isInline(record) && record.owner === shell.claimer.id
  if (isMarked && !(added && record.root && equalBytes(added.root.bytes, record.root))) {
    const finished = await ask<'ref-updated' | 'ref-unstored'>(state, { type: 'ref-finish', record })
    if (finished.type === 'ref-updated') return finished
  }
  let inline: { blocks: InlineBlock[] } | undefined
  await state.claims.hold(record, bestRef(shell.core.refs, record.id), added, (claims) => {
    if (isMarked && added !== undefined && canInline(shell, added.blocks))
      inline = { blocks: claimInline(shell, claims, added.blocks) }
    return inline !== undefined
  })
  return await ask<'ref-updated'>(state, { type: 'ref-propose', record, ...inline })
}

function renewRef(state: State, { owner, name }: RefName): Promise<RefResult> {
  const shell = state.shell()
  const { crypto } = owner === shell.id ? shell : shell.claimer
  return update(state, reconfigurationOf(shell.core.refs, { owner, name }), { crypto })
}

async function keep(files: RefFiles, { id, bytes, barrier }: Told<'keep-ref'>): Promise<void> {
  if (barrier === true) await files.flush()
  await files.keep(id, bytes)
}

/** Reports the end of a write to the core, if it has asked for that with a token. */
async function confirm({ shell }: State, token: number | undefined, write: Promise<void>): Promise<void> {
  if (token === undefined) return await write
  try {
    await write
    shell().dispatch({ type: 'ref-kept', token, atMs: Date.now() })
  } catch (error) {
    const failed = asCairnError(error).message
    shell().log('error', `could not save a name: ${failed}`)
    shell().dispatch({ type: 'ref-kept', token, atMs: Date.now(), failed })
  }
}

/** Writes tombstones for what a committed record and its forks do not retain. */
async function letGo(
  { shell, ending, claims }: State,
  record: RefRecord,
  { expired, onProgress }: { expired: boolean; onProgress?: RefUpdateOptions['onProgress'] }
): Promise<void> {
  const forks = shell()
    .core.refs.table.carried.get(record.id)
    ?.entry.forks.map((fork) => fork.record)
  for (const one of toLetGo(nameClaimer(shell()), record, expired, forks)) {
    if (record.root === undefined || expired) await ending.end(one, onProgress)
    else await claims.check(record, forks ?? [], one.roots)
  }
}

/**
 * The record, or a later one, once it is final. A settlement may supersede any other, and would then need the
 * blocks that it released. Undefined while there is no quorum.
 */
async function finalRecord(state: State, record: RefRecord): Promise<RefRecord | undefined> {
  const best = state.shell().core.refs.table.carried.get(record.id)?.entry.best
  if (best?.record.hash === record.hash && isFinal(best)) return record
  try {
    return await readLatest(state, record, (entry) => entry.best?.record)
  } catch (error) {
    if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return undefined
    throw error
  }
}

async function tidy(state: State, { id, record, expired }: Told<'tidy-ref'>): Promise<void> {
  const { shell } = state
  const told = { type: 'ref-tidied', id, hash: record.hash, expired } as const
  const isGone = record.root === undefined || expired
  // The core retries it.
  if (!isGone && !isDue(state, id)) return shell().dispatch({ ...told, failed: true, throttled: true })
  try {
    const final = await finalRecord(state, record)
    const applies = final !== undefined && (!expired || final.hash === record.hash)
    if (applies) await letGo(state, final, { expired })
    shell().dispatch({ ...told, failed: !applies })
  } catch (error) {
    shell().dispatch({ ...told, failed: true })
    throw error
  }
}

function isDue({ ending, claims }: State, id: string): boolean {
  return ending.isDue(id) || claims.isUrgent(id)
}

function look(state: State): void {
  state.shell().dispatch({ type: 'ref-clock', atMs: Date.now() })
  reportSpace(state.shell(), state.files)
  state.checking ??= checkClaims(state).finally(() => {
    state.checking = undefined
  })
  background(state, state.checking)
}

/** Ends local claims of failed and superseded proposals. */
async function checkClaims(state: State): Promise<void> {
  const { claims } = state
  for (const id of (await claims.due()).filter((one) => isDue(state, one))) {
    const { entry } = await ask<'ref-read-over'>(state, { type: 'ref-read', id, latest: false })
    const forks = entry.forks.map(({ record }) => record)
    const final = entry.best && (await finalRecord(state, entry.best.record))
    if (final !== undefined) await claims.check(final, forks)
  }
}

export function wantOf(owner: PeerId, name: string, asked: RefAsked): RefWant {
  const { root, ifRoot, metadata, ...rest } = asked
  return {
    ...rest,
    owner,
    name,
    root: root === 'same' ? 'same' : root?.bytes,
    ...(ifRoot === undefined ? {} : { ifRoot: ifRoot.bytes }),
    ...(metadata === undefined
      ? {}
      : { metadata: Object.entries(metadata).map(([key, value]) => ({ key, value })) })
  }
}

function split(name: string): CairnError {
  return new CairnError(
    'TOO_FEW_REPLICAS',
    `concurrent updates of ${fromRefName(name)} are not resolved yet`,
    {
      hint: 'retry; a read without --latest returns the last acknowledged state'
    }
  )
}

function votersOnline({ core, crypto }: RefsDeps, ref: RefName) {
  return quorumCount(core.refs, core.holders, refId(ref, crypto.sha256))
}

function unreadable(shell: RefsDeps, ref: RefName): CairnError {
  const count = votersOnline(shell, ref)
  return noQuorum(
    ref.name,
    count.isKnown ? 'its latest state is unknown' : 'cannot tell whether it exists',
    count
  )
}
