import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { settledStatus } from '../../src/session/settled-status.ts'

const CATCHING_UP = { verdict: 'under-replicated', alive: 3, members: 3, etaSeconds: 5 } as const

/** The verdict, if these answers take ten seconds each, and the next one is healthy. */
async function verdictAfter(...answers: object[]): Promise<string> {
  let reads = 0
  const read = async () => ({ ...CATCHING_UP, ...(answers[reads++] ?? { verdict: 'healthy' as const }) })
  return (await settledStatus(read, new AbortController().signal, () => 10_000 * reads)).verdict
}

const status = suite('status after a restart')

status('a catch-up is awaited for a limited time', async () => {
  assert.is(await verdictAfter({}), 'healthy')
  assert.is(await verdictAfter({}, {}), 'under-replicated')
})

status('an offline node, a long or impossible repair and a last copy are reported at once', async () => {
  for (const answer of [{ alive: 2 }, { etaSeconds: 60 }, { etaSeconds: undefined }, { verdict: 'at-risk' }])
    assert.is.not(await verdictAfter(answer), 'healthy')
})

status.run()
