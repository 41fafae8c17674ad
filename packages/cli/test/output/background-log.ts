/** A log file on a disk that hangs. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createBackgroundLog } from '../../src/output/background-log.ts'
import { withoutTime } from '../../src/output/log-time.ts'

const log = suite('background log')

log('lines wait in order, and those beyond the limit are counted', async () => {
  const thawed = Promise.withResolvers<void>()
  const written: string[] = []
  const background = createBackgroundLog(async (_, text) => {
    await thawed.promise
    written.push(withoutTime(text).slice(0, 60))
  })
  for (const line of ['a\n', 'b'.repeat(2 ** 20), 'c\n', 'd\n']) background.write(1, line)
  thawed.resolve()
  await background.flushed()
  background.write(1, 'e\n')
  await background.flushed()
  assert.equal(written, ['a\n', 'b'.repeat(60), 'warning: 2 lines of this log were dropped\ne\n'])
})

log.run()
