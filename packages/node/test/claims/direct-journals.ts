import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openDirectJournals } from '../../src/claims/direct-journals.ts'
import type { SharedJournal } from '../../src/home/shared-journal.ts'

const journals = suite('the journals of direct uploads')

journals('the end of an upload starts the deferred removal of its journal', async () => {
  const removal = Promise.withResolvers<void>()
  let deferralsEnded = 0
  const stored: Partial<SharedJournal> = {
    remove: () => removal.promise,
    endDeferral: () => void deferralsEnded++
  }
  const { open } = openDirectJournals(stored as SharedJournal, { delayMs: () => 0, onDue() {} })
  const journal = open({ id: 'id', sequence: 1 })
  const cleared = journal.clear()
  assert.is(deferralsEnded, 0)
  const closed = journal.close()
  assert.is(deferralsEnded, 1)
  removal.resolve()
  await Promise.all([cleared, closed])
})

journals.run()
