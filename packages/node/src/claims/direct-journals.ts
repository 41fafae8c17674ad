/**
 * Journals of direct uploads: the keys that an upload may have claimed for a ref, written before the claims.
 * The journal of a committed upload is deleted. Any other becomes due, and its claims are then ended.
 */
import { randomBytes } from 'node:crypto'
import { type BlockKey, toUtf8 } from '@cairn/core'
import type { UploadTarget } from '../api/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { sinceStart } from '../home/running-idle.ts'
import type { SharedJournal } from '../home/shared-journal.ts'
import { OPEN_SUFFIX } from '../home/upload-journal.ts'

/** A journal's name: the ref's id, the sequence, a random id, a client's upload id and N, and the kind. */
const JOURNAL = /^([0-9a-f]{64})\.(\d+)\.[0-9a-f]+(?:\.([0-9a-f]{32})\.(\d+))?\.(direct|resumable|closed)$/
const RANDOM_ID_BYTES = 8

export type ClaimsOfRef = Pick<UploadTarget, 'id' | 'sequence'>

export interface DirectJournal {
  record(keys: readonly BlockKey[]): Promise<void>
  /** Deletes the keys recorded so far. It waits for a sync to share, so call it in the background. */
  clear(): Promise<void>
  /** Makes the journal due after a delay, unless it is empty. */
  close(): Promise<void>
}

export interface StoredJournal extends ClaimsOfRef {
  readonly file: string
  /** The journals of clients are `resumable`, and then `closed`. Their first row is the ref's name. */
  readonly kind: 'direct' | 'resumable' | 'closed'
  /** Empty and 0 for the kind `direct`. */
  readonly upload: string
  readonly replicas: number
}

export interface DirectJournals {
  /** After a restart, the journal is due at once. */
  open(target: ClaimsOfRef): DirectJournal
  /** Unless it is closed, the journal is due only once it is idle, so that a client can resume its upload. */
  openResumable(target: UploadTarget, upload: string): DirectJournal
  list(): Promise<StoredJournal[]>
  due(idleMs: number): Promise<StoredJournal[]>
  /** The name is undefined if the journal has none, or was cut short before its first key. */
  read(journal: StoredJournal): Promise<{ name: string | undefined; batches: Iterable<BlockKey[]> }>
  remove(file: string): Promise<void>
  /** Ends the delay of the closed journals. */
  skipDelays(): void
}

export interface JournalTiming {
  /** In this time a busy bucket's horizon passes an upload, without overtaking those that began with it. */
  delayMs(): number
  onDue(): void
}

export function openDirectJournals(stored: SharedJournal, { delayMs, onDue }: JournalTiming): DirectJournals {
  /** This run's journals that are not due, by file. */
  const active = new Map<string, 'open' | 'closed'>()
  const whileRunning = sinceStart()
  const newStem = ({ id, sequence }: ClaimsOfRef) =>
    `${id}.${sequence}.${randomBytes(RANDOM_ID_BYTES).toString('hex')}`

  const journalAt = (file: string, closedFile: string, header?: Uint8Array): DirectJournal => {
    const isResumable = file !== closedFile
    const run = serialQueue()
    let isEmpty = true
    return {
      record: (keys) =>
        run(async () => {
          if (!isResumable) active.set(file, 'open')
          await stored.append(file, keys, header)
          isEmpty = false
        }),
      clear: () =>
        run(async () => {
          isEmpty = true
          await stored.remove(file, { isDeferred: true }).finally(() => active.delete(file))
        }),
      close() {
        stored.endDeferral() // a client waits for this, and so for a removal that is still under way
        return run(async () => {
          if (isEmpty) return void active.delete(file)
          active.set(closedFile, 'closed')
          setTimeout(() => {
            active.delete(closedFile)
            onDue()
          }, delayMs()).unref()
          if (isResumable) await stored.rename(file, closedFile)
        })
      }
    }
  }
  const parse = (files: readonly string[]): StoredJournal[] =>
    files.flatMap((file) => {
      const [, id, sequence, upload = '', replicas = 0, kind] = JOURNAL.exec(file) ?? []
      if (id === undefined) return []
      const numbers = { sequence: Number(sequence), replicas: Number(replicas) }
      return { file, id, upload, kind: kind as StoredJournal['kind'], ...numbers }
    })

  return {
    open(target) {
      const file = `${newStem(target)}.direct`
      return journalAt(file, file)
    },
    openResumable(target, upload) {
      const stem = `${newStem(target)}.${upload}.${target.replicas}`
      const name = toUtf8(target.name)
      return journalAt(`${stem}.resumable`, `${stem}.closed`, Uint8Array.of(name.length, ...name))
    },
    list: async () => parse(await stored.files()),
    async due(idleMs) {
      const files = await stored.files()
      const journals = parse(files)
      const claimsOf = ({ id, sequence }: ClaimsOfRef) => `${id} ${sequence}`
      // Uploads of one sequence make the same claims, so ending those of one would undo the others.
      const inUse = new Set<string>()
      const resumable = journals.filter(({ kind }) => kind === 'resumable')
      const byUpload = Map.groupBy(resumable, ({ upload }) => upload)
      for (const journal of resumable) {
        const unusedMs = await stored.idleMs(journal.file)
        // A backup claims for its name and its group. It cannot resume while this node is off.
        const isBackup = (byUpload.get(journal.upload)?.length ?? 0) > 1
        const ageMs = isBackup ? whileRunning(unusedMs) : unusedMs
        // After a restart, an upload continues under claims of its own.
        if (ageMs < idleMs || files.includes(journal.upload + OPEN_SUFFIX)) inUse.add(claimsOf(journal))
      }
      return journals.filter((journal) => !active.has(journal.file) && !inUse.has(claimsOf(journal)))
    },
    async read({ file, kind }) {
      const nameBytes = kind === 'direct' ? undefined : (await stored.header(file, 1))?.[0]
      if (nameBytes === undefined) return { name: undefined, batches: await stored.read(file) }
      const header = await stored.header(file, 1 + nameBytes)
      return { name: header?.subarray(1).toString(), batches: await stored.read(file, 1 + nameBytes) }
    },
    remove: (file) => stored.remove(file),
    skipDelays() {
      for (const [file, status] of active) if (status === 'closed') active.delete(file)
    }
  }
}
