/**
 * Direct uploads of clients. A client names a ref before it sends blocks, and updates the ref in a later
 * request. The upload makes the very claims that the ref's next record needs, so that commit skips them. The
 * list of its blocks is in memory: after a restart, or after another commit, the commit claims them itself.
 */
import { keyOf, linksOf } from '@cairn/blocks'
import {
  claimSequence,
  isAsleep,
  isPeerOnline,
  isSameClaim,
  type PeerId,
  type RefRecord,
  refId
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { UploadTarget } from '../api/files.ts'
import { holdUpload, type UploadHold } from '../blocks/download-holds.ts'
import { uploadIdleMsOf } from '../blocks/uploads.ts'
import { background } from '../shell/background.ts'
import type { ClientUploads } from '../shell/direct-uploads.ts'
import type { Added } from '../shell/uploads.ts'
import type { DirectJournal, DirectJournals } from './direct-journals.ts'
import type { ClaimsState } from './state.ts'
import { rootsOf } from './trees.ts'
import { putDirectly, targetsOfUpload } from './upload-targets.ts'
import { type UploadedBlocks, uploadedBlocks } from './uploaded-blocks.ts'

/** Uploads beyond this number have claims of their own. */
const UPLOADS_MAX = 512
/** Blocks and links that all uploads list together, at about 40 bytes each. */
const ENTRIES_MAX = 2_000_000
/** An upload without a request for this long leaves the memory, ms. Its journal stays. */
const IDLE_MS_MAX = 3_600_000

interface Claiming {
  readonly target: UploadTarget
  readonly journal: DirectJournal
}

interface ClientUpload {
  /** The name and, for a backup, its claim group. */
  claiming: readonly Claiming[]
  readonly blocks: UploadedBlocks
  readonly hold: UploadHold
  usedMs: number
  /** The client has ended it, and is about to add the state of its backup to the group. */
  isFinished: boolean
}

export function createClientUploads(state: ClaimsState, journals: DirectJournals): ClientUploads {
  const uploads = new Map<string, ClientUpload>()
  const hasCapacity = () =>
    [...uploads.values()].reduce((sum, one) => sum + one.blocks.size(), 0) < ENTRIES_MAX
  const claimingFor = (id: string) =>
    [...uploads].flatMap(([uploadId, upload]) =>
      upload.claiming.filter(({ target }) => target.id === id).map((one) => ({ ...one, upload, uploadId }))
    )
  /** A node that is gone may have had the only replicas. */
  const isDurable = ({ blocks }: ClientUpload): boolean => {
    const { id, core } = state.shell
    const isPresent = (peer: PeerId) => isPeerOnline(core.holders, peer) || isAsleep(core.holders, peer)
    return [...blocks.holders].every((peer) => peer === id || isPresent(peer))
  }
  const close = (id: string, { claiming }: ClientUpload): Promise<unknown> => {
    uploads.delete(id)
    return Promise.all(claiming.map(({ journal }) => journal.close()))
  }

  return {
    async begin(id, name, options) {
      if (uploads.has(id)) return true
      const { shell } = state
      const targets = await targetsOfUpload(state, journals, name, options)
      if (uploads.has(id)) return true
      if (targets.length === 0 || uploads.size >= UPLOADS_MAX) return false
      uploads.set(id, {
        claiming: targets.map((target) => ({ target, journal: journals.openResumable(target, id) })),
        blocks: uploadedBlocks({ getBlock: (cid) => shell.reads.get(cid), hasCapacity }),
        hold: holdUpload(shell),
        usedMs: performance.now(),
        isFinished: false
      })
      return true
    },
    putOf(id) {
      const upload = uploads.get(id)
      if (upload === undefined || upload.isFinished) return undefined
      return (blocks, options) =>
        upload.blocks.add(blocks, async () => {
          const { claiming, hold } = upload
          upload.usedMs = performance.now()
          hold.add(blocks)
          const keys = blocks.map(({ cid }) => keyOf(cid))
          await Promise.all(claiming.map(({ journal }) => journal.record(keys)))
          const targets = claiming.map(({ target }) => target)
          return await putDirectly(state.shell, targets, blocks, options)
        })
    },
    claimedFor: (claims) =>
      claimingFor(claims.id).flatMap(({ target, upload }) =>
        isSameClaim(target, claims) && isDurable(upload) ? upload.blocks : []
      ),
    find(name, cid) {
      if (uploads.size === 0) return undefined
      const { claimer, crypto } = state.shell
      const isFile = ({ blocks }: ClientUpload) => blocks.hasTree(cid) && blocks.isBelow([cid])
      const found = claimingFor(refId({ owner: claimer.id, name }, crypto.sha256)).filter(
        ({ upload }) => isFile(upload) && isDurable(upload)
      )
      const { target } = found[0] ?? {}
      const onCommitted = (): void => {
        for (const { upload, journal, target: own } of found)
          if (own.sequence === target?.sequence && isFile(upload)) background(state.shell, journal.clear())
      }
      return target && { target, cid, onCommitted }
    },
    onCommitted(record, added) {
      const passed = claimingFor(record.id).filter(({ target }) => target.sequence <= claimSequence(record))
      const retained = passed.length === 0 ? [] : [...blocksOfRecord(record, added)]
      for (const { upload, uploadId, journal } of passed) {
        if (upload.blocks.isBelow(retained)) background(state.shell, journal.clear())
        if (upload.isFinished) background(state.shell, close(uploadId, upload))
      }
    },
    async end(id) {
      const upload = uploads.get(id)
      if (upload === undefined || upload.isFinished) return
      const [name, ...groups] = upload.claiming
      upload.hold.release()
      Object.assign(upload, { claiming: groups, isFinished: true, usedMs: performance.now() })
      if (groups.length === 0) uploads.delete(id)
      await name?.journal.close()
    },
    async expire({ now }) {
      const { shell } = state
      const idleMs = Math.min(IDLE_MS_MAX, uploadIdleMsOf(shell))
      const finishedMs = now ? 0 : Math.min(idleMs, shell.core.config.collectGraceMs)
      for (const [id, upload] of uploads) {
        if (performance.now() - upload.usedMs < (upload.isFinished ? finishedMs : idleMs)) continue
        upload.hold.release()
        if (upload.isFinished) await close(id, upload)
        else uploads.delete(id)
      }
    }
  }
}

/** Some of the blocks that a record retains, with their trees. */
function* blocksOfRecord(record: RefRecord, added: Added | undefined): Generator<CID> {
  const roots = rootsOf(record)
  yield* roots
  if (added === undefined || !added.root.equals(roots[0])) return
  for (const { cid, bytes } of added.blocks) {
    yield cid
    for (const link of bytes === undefined ? [] : linksOf(cid, bytes)) yield link.cid
  }
}
