/**
 * Direct uploads: they claim their blocks for a name, above its collection horizon (`refs/rules/horizon.ts`
 * in the core). The journal of an upload that was not committed is handed to the name's collector, which ends
 * the claims that the name does not need.
 */
import { keyOf } from '@cairn/blocks'
import { horizonWindowMs } from '@cairn/core'
import { coalesce } from '../base/batcher.ts'
import { holdUpload } from '../blocks/download-holds.ts'
import { uploadIdleMsOf } from '../blocks/uploads.ts'
import { background } from '../shell/background.ts'
import type { DirectUploads } from '../shell/direct-uploads.ts'
import { createClientUploads } from './client-uploads.ts'
import { handOverUpload, serveHandovers } from './collector-handover.ts'
import { createCreations, NO_UPLOAD } from './creations.ts'
import { type DirectJournals, openDirectJournals, type StoredJournal } from './direct-journals.ts'
import type { ClaimsState } from './state.ts'
import { putDirectly } from './upload-targets.ts'

export function createDirectUploads(state: ClaimsState): DirectUploads {
  let isClosed = false
  const journals = openDirectJournals(state.shell.uploads.journal, {
    delayMs: () => horizonWindowMs(state.shell.core.config),
    onDue: () => void (isClosed || background(state.shell, releaseDue('')))
  })
  const clients = createClientUploads(state, journals)
  const releaseDue = coalesce(async () => {
    /** After one failure, a ref's other journals would fail too. */
    const failures = new Map<string, unknown>()
    for (const journal of await journals.due(uploadIdleMsOf(state.shell))) {
      if (failures.has(journal.id)) continue
      await releaseJournal(state, journals, journal).catch((error) => failures.set(journal.id, error))
    }
    for (const error of failures.values()) throw error
  })

  return {
    clients,
    creations: createCreations(state, journals),
    open(target) {
      const { shell } = state
      const journal = journals.open(target)
      const hold = holdUpload(shell)
      return {
        async put(blocks, options) {
          hold.add(blocks)
          await journal.record(blocks.map(({ cid }) => keyOf(cid)))
          return await putDirectly(shell, [target], blocks, options)
        },
        async end(isCommitted) {
          hold.release()
          if (isCommitted) background(shell, journal.clear())
          else await journal.close()
        }
      }
    },
    async abandon(target, keys) {
      const journal = journals.open(target)
      await journal.record(keys).finally(journal.close)
    },
    async releaseAbandoned({ now = false } = {}) {
      await clients.expire({ now })
      if (now) journals.skipDelays()
      await releaseDue('')
    },
    pending: async () => (await journals.list()).map(({ id }) => id),
    has: async ({ id, sequence }) =>
      (await journals.list()).some((one) => one.id === id && one.sequence <= sequence),
    start: () => serveHandovers(state),
    close() {
      isClosed = true
    }
  }
}

async function releaseJournal(
  state: ClaimsState,
  journals: DirectJournals,
  journal: StoredJournal
): Promise<void> {
  const { id, sequence, upload, file } = journal
  const { name, batches } = await journals.read(journal)
  // The collector knows no name that has never existed.
  if (name !== undefined) await state.shell.refs.fenceUpload({ name, sequence })
  for (const keys of batches) if (!(await handOverUpload(state, { id, sequence, keys }))) return
  await journals.remove(file)
  if (journal.kind === 'resumable' && upload !== NO_UPLOAD)
    state.shell.log('warn', `deleting the blocks of a put that never finished (upload ${upload})`)
}
