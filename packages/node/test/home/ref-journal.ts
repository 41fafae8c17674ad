import { readdir } from 'node:fs/promises'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRefJournal, readJournals } from '../../src/home/ref-journal.ts'
import { temporary } from '../support/home.ts'

const journals = suite('ref write-ahead log')

const idOf = (n: number): string => n.toString(16).padStart(64, '0')

journals('the journal is bounded while checkpoints fail, and recovers afterwards', async () => {
  const home = await temporary()
  try {
    const journal = createRefJournal(home.path, 1_000)
    let taken = 0
    const fill = async (): Promise<unknown> => {
      for (;;) await journal.add(idOf(taken), new Uint8Array(100)).then(() => taken++)
    }
    const refused = await fill().catch((error: unknown) => error)
    assert.ok(CairnError.is(refused, 'FULL'))
    assert.is(taken, 7)
    assert.ok(journal.isLong())
    journal.rotate() // the checkpoint failed, so no log file is deleted
    assert.ok(CairnError.is(await fill().catch((error: unknown) => error), 'FULL'))
    assert.equal([taken, (await readJournals(home.path)).size], [7, 7])

    await journal.rotate()()
    assert.equal([journal.isLong(), await readdir(home.path)], [false, []])
    await journal.add(idOf(99), new Uint8Array(100))
    assert.equal([...(await readJournals(home.path)).keys()], [idOf(99)])
    await journal.close()
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

journals.run()
