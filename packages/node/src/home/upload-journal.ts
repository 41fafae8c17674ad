/**
 * Uploads with claims of their own, each with a journal (`shared-journal.ts`). The claims end when a ref
 * takes over or the upload is abandoned. An open journal of an earlier run may come from a snapshot, so its
 * claims end only after the pins have been checked (`refs/rules/inherited-uploads.ts` in the core).
 * An adopted upload keeps its journal until its pin is committed, because a crash may lose the proposal.
 * An upload that was refused for the quota keeps its claims for a retry, but gives way to other puts.
 */
import { setTimeout as wait } from 'node:timers/promises'
import type { BlockKey } from '@cairn/core'
import { coalesce } from '../base/batcher.ts'
import { serialQueueByKey } from '../base/serial-queue.ts'
import { openAbandonedUploads } from './abandoned-uploads.ts'
import { BATCH_KEYS } from './claim-journal.ts'
import { sinceStart } from './running-idle.ts'
import type { SharedJournal } from './shared-journal.ts'

/** A release pauses after each full batch for as long as the batch took, up to this time, ms. An estimate. */
const PAUSE_MS_MAX = 250
/** File header: the start time (8 bytes) and the replication factor. */
const HEAD_BYTES = 9
export const OPEN_SUFFIX = '.open'
const OPEN = /^([0-9a-f]{32})\.open$/
const FINISHED = /^([0-9a-f]{32})\.(\d+)\.(ending|unchecked|adopted|refused|refused-unchecked)$/

export interface UploadJournal {
  /** Records blocks before they are claimed. Returns the upload's start time, which is unique. */
  record(upload: string, keys: readonly BlockKey[], replicas: number): Promise<number>
  /**
   * Hands an upload's claims over to a pin, so that this run does not end them, even if the pin fails.
   * Returns their id, or undefined if there are no claims or the upload was ever abandoned.
   */
  adopt(upload: string): Promise<string | undefined>
  /** Deletes the journals of the adopted claims with these ids, which a committed record names. */
  confirm(ids: readonly string[]): Promise<void>
  /** Marks an upload's claims for ending. A later put with the same id starts a new upload. */
  finish(upload: string): Promise<void>
  /**
   * Closes an upload, but leaves its claims until it is finished, idle or released. No pin can adopt them,
   * and a later put with the same id starts a new upload.
   */
  refuse(upload: string): Promise<void>
  hasRefused(): Promise<boolean>
  /**
   * Ends the claims of the oldest refused upload on this many of its last blocks, which a retry needs last.
   * Returns false if there is no refused upload whose claims may end.
   */
  releaseRefused(blocks: number): Promise<boolean>
  /**
   * Finishes uploads that have been idle for `idleMs`, regardless of wall-clock changes.
   * @param options `skipsTimeOff`: for an open upload, only the time since this start counts
   */
  abandon(idleMs: number, options?: { skipsTimeOff: boolean }): Promise<string[]>
  /** Ends the claims of finished uploads. Failures are retried by the next call. */
  releaseFinished(): Promise<void>
  /** The uploads that are open, or finished and not released yet. */
  list(): Promise<StartedUpload[]>
}

/** One run of an upload. A later put with the same id has another start time. */
interface StartedUpload {
  readonly upload: string
  readonly startedAt: number
}

export interface UploadJournalPorts {
  /** The id of an upload's claims. */
  idOf(upload: StartedUpload): string
  /** Ends an upload's claims on a batch of blocks. If `graceful`, it waits briefly for all holders. */
  end(
    upload: string,
    keys: readonly BlockKey[],
    options: { startedAt: number; replicas: number; graceful?: boolean }
  ): Promise<void>
  /** Those of the uploads that pins rely on, by their records. Undefined while that cannot be told. */
  adoptedAmong(uploads: readonly StartedUpload[]): Promise<StartedUpload[] | undefined>
}

/** A finished or refused upload is unchecked while a pin may have adopted it. */
type Stage = 'ending' | 'unchecked' | 'adopted' | RefusedStage
type RefusedStage = keyof typeof AFTER_REFUSAL
const AFTER_REFUSAL = { refused: 'ending', 'refused-unchecked': 'unchecked' } as const
const REFUSED_STAGES = Object.keys(AFTER_REFUSAL) as RefusedStage[]

const fileOf = ({ upload, startedAt }: StartedUpload, stage: Stage) => `${upload}.${startedAt}.${stage}`

export function openUploadJournal(
  home: string,
  journal: SharedJournal,
  ports: UploadJournalPorts
): UploadJournal {
  const abandoned = openAbandonedUploads(home)
  const whileRunning = sinceStart()
  /** The start times of this run's open uploads. */
  const starts = new Map<string, number>()
  /** The open uploads that this run has begun. No pin can have adopted them. */
  const begun = new Set<string>()
  /** When this run refused each upload, by the name of its journal in the stage `refused`. */
  const refusals = new Map<string, StartedUpload & { atMs: number }>()
  /** The keys of each refused journal that are still claimed. After a restart, the others are ended again. */
  const unreleased = new Map<string, number>()
  /** The journals that this run has handed to pins which are not committed yet, by the id of their claims. */
  const adoptions = new Map<string, string>()
  let last = 0
  /** Serializes the operations of each upload, so that an append never races with a rename. */
  const serial = serialQueueByKey()

  const headOf = async (file: string) => {
    const head = await journal.header(file, HEAD_BYTES)
    return head && { startedAt: head.readDoubleBE(), replicas: head[HEAD_BYTES - 1] as number }
  }
  const startOf = async (upload: string) =>
    starts.get(upload) ?? (await headOf(upload + OPEN_SUFFIX))?.startedAt
  const finishRefused = async (one: StartedUpload): Promise<void> => {
    const name = fileOf(one, 'refused')
    const files = await journal.files()
    for (const stage of REFUSED_STAGES) {
      if (files.includes(fileOf(one, stage)))
        await journal.rename(fileOf(one, stage), fileOf(one, AFTER_REFUSAL[stage]))
    }
    refusals.delete(name)
    unreleased.delete(name)
  }
  const finish = async (upload: string): Promise<void> => {
    for (const one of refusals.values()) if (one.upload === upload) await finishRefused(one)
    const startedAt = await startOf(upload)
    if (startedAt === undefined) return // it is on another node, or already finished
    const stage = begun.has(upload) ? 'ending' : 'unchecked'
    await journal.rename(upload + OPEN_SUFFIX, fileOf({ upload, startedAt }, stage))
    begun.delete(upload)
    starts.delete(upload)
  }
  const discard = async (upload: string): Promise<void> => {
    await abandoned.add(upload) // first, so that a crash in between only distrusts the claims
    await finish(upload)
    await journal.remove(upload + OPEN_SUFFIX) // a file without a header is not finished
  }
  const refuse = async (upload: string): Promise<void> => {
    const startedAt = await startOf(upload)
    if (startedAt === undefined) return
    await abandoned.add(upload)
    const one = { upload, startedAt }
    await journal.rename(
      upload + OPEN_SUFFIX,
      fileOf(one, begun.has(upload) ? 'refused' : 'refused-unchecked')
    )
    refusals.set(fileOf(one, 'refused'), { ...one, atMs: performance.now() })
    begun.delete(upload)
    starts.delete(upload)
  }
  const releaseLast = async (one: StartedUpload, blocks: number): Promise<void> => {
    const name = fileOf(one, 'refused')
    const { replicas = 1 } = (await headOf(name)) ?? {}
    let end = unreleased.get(name)
    if (end === undefined) {
      end = 0
      for (const keys of await journal.read(name, HEAD_BYTES)) end += keys.length
    }
    const start = Math.max(0, end - blocks)
    const options = { startedAt: one.startedAt, replicas, graceful: true } // the usage is measured next
    let at = 0
    for (const keys of await journal.read(name, HEAD_BYTES)) {
      const released = keys.slice(Math.max(0, start - at), end - at)
      if (released.length > 0) await ports.end(one.upload, released, options)
      at += keys.length
      if (at >= end) break
    }
    if (start > 0) return void unreleased.set(name, start)
    await journal.remove(name)
    refusals.delete(name)
    unreleased.delete(name)
  }
  const finishedUploads = async (stage: Stage): Promise<StartedUpload[]> =>
    (await journal.files()).flatMap((name) => {
      const [, upload = '', startedAt, found] = FINISHED.exec(name) ?? []
      return found !== stage ? [] : { upload, startedAt: Number(startedAt) }
    })
  /** Lets the refused uploads of earlier runs give way, except those that a pin may rely on. */
  const checkRefused = async (): Promise<void> => {
    const unchecked = await finishedUploads('refused-unchecked')
    const adopted = unchecked.length === 0 ? undefined : await ports.adoptedAmong(unchecked)
    if (adopted === undefined) return
    for (const one of unchecked) {
      const name = fileOf(one, 'refused-unchecked')
      await serial(one.upload, async () => {
        if (!(await journal.files()).includes(name)) return // it has finished meanwhile
        if (!adopted.includes(one)) return await journal.rename(name, fileOf(one, 'refused'))
        await journal.remove(name)
        refusals.delete(fileOf(one, 'refused'))
      })
    }
  }
  const endClaims = async (uploads: readonly StartedUpload[]): Promise<void> => {
    let sincePause = 0
    let resumedMs = performance.now()
    for (const one of uploads) {
      const name = fileOf(one, 'ending')
      const head = await headOf(name)
      for (const keys of await journal.read(name, HEAD_BYTES)) {
        const { startedAt = 0, replicas = 1 } = head ?? {}
        await ports.end(one.upload, keys, { startedAt, replicas })
        sincePause += keys.length
        if (sincePause < BATCH_KEYS) continue
        sincePause = 0
        await wait(Math.min(PAUSE_MS_MAX, performance.now() - resumedMs))
        resumedMs = performance.now()
      }
      await journal.remove(name)
    }
  }
  const sharedRelease = coalesce(async () => {
    await endClaims(await finishedUploads('ending'))
    const unchecked = await finishedUploads('unchecked')
    const adopted = unchecked.length === 0 ? undefined : await ports.adoptedAmong(unchecked)
    if (adopted === undefined) return
    for (const one of adopted) await journal.remove(fileOf(one, 'unchecked'))
    const others = unchecked.filter((one) => !adopted.includes(one))
    for (const one of others) await journal.rename(fileOf(one, 'unchecked'), fileOf(one, 'ending'))
    await endClaims(others)
  })
  return {
    record: (upload, keys, replicas) =>
      serial(upload, async () => {
        const earlier = await startOf(upload)
        const startedAt = earlier ?? Math.max(last + 1, Date.now())
        if (earlier === undefined) begun.add(upload)
        last = Math.max(last, startedAt)
        const head = Buffer.alloc(HEAD_BYTES)
        head.writeDoubleBE(startedAt)
        head[HEAD_BYTES - 1] = replicas
        await journal.append(upload + OPEN_SUFFIX, keys, head)
        starts.set(upload, startedAt)
        return startedAt
      }),
    adopt: (upload) =>
      serial(upload, async () => {
        if (await abandoned.has(upload)) return undefined
        const startedAt = await startOf(upload)
        starts.delete(upload)
        begun.delete(upload)
        if (startedAt === undefined) return void (await journal.remove(upload + OPEN_SUFFIX))
        const [id, name] = [ports.idOf({ upload, startedAt }), fileOf({ upload, startedAt }, 'adopted')]
        adoptions.set(id, name)
        await journal.rename(upload + OPEN_SUFFIX, name)
        return id
      }),
    async confirm(ids) {
      for (const id of ids) {
        const name = adoptions.get(id)
        if (name !== undefined) await journal.remove(name, { isDeferred: true })
        adoptions.delete(id)
      }
    },
    finish: (upload) => serial(upload, () => finish(upload)),
    refuse: (upload) => serial(upload, () => refuse(upload)),
    hasRefused: async () => (await Promise.all(REFUSED_STAGES.map(finishedUploads))).flat().length > 0,
    async releaseRefused(blocks) {
      await checkRefused()
      const [oldest] = (await finishedUploads('refused')).sort((a, b) => a.startedAt - b.startedAt)
      if (oldest !== undefined) await serial(oldest.upload, () => releaseLast(oldest, blocks))
      return oldest !== undefined
    },
    async abandon(idleMs, { skipsTimeOff } = { skipsTimeOff: false }) {
      const finished: string[] = []
      for (const name of await journal.files()) {
        const upload = OPEN.exec(name)?.[1]
        if (upload === undefined) continue
        const isOver = await serial(upload, async () => {
          const unusedMs = await journal.idleMs(name)
          if ((skipsTimeOff ? whileRunning(unusedMs) : unusedMs) < idleMs) return false
          await discard(upload)
          return true
        })
        if (isOver) finished.push(upload)
      }
      for (const stage of REFUSED_STAGES) {
        for (const one of await finishedUploads(stage)) {
          const atMs = refusals.get(fileOf(one, 'refused'))?.atMs
          const ageMs =
            atMs === undefined ? await journal.idleMs(fileOf(one, stage)) : performance.now() - atMs
          if (ageMs < idleMs) continue
          await serial(one.upload, () => finishRefused(one))
          finished.push(one.upload)
        }
      }
      for (const one of await finishedUploads('adopted')) {
        const name = fileOf(one, 'adopted')
        if (adoptions.has(ports.idOf(one)) || (await journal.idleMs(name)) < idleMs) continue
        await journal.rename(name, fileOf(one, 'unchecked'))
      }
      return finished
    },
    async list() {
      // An open upload may finish meanwhile, and then has no journal of that name.
      const uploads = [...starts].map(([upload, startedAt]) => ({ upload, startedAt }))
      const listed = new Set(starts.keys())
      for (const name of await journal.files()) {
        const [, upload, ending, stage] = OPEN.exec(name) ?? FINISHED.exec(name) ?? []
        if (upload === undefined || stage === 'adopted' || (ending === undefined && listed.has(upload)))
          continue
        const startedAt = ending === undefined ? (await headOf(name))?.startedAt : Number(ending)
        if (startedAt !== undefined) uploads.push({ upload, startedAt })
      }
      return uploads
    },
    releaseFinished: () => sharedRelease('')
  }
}
