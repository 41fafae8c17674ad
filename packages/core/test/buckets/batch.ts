import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError, type ErrorCode } from '../../src/base/errors.ts'
import { pick, seeded } from '../../src/base/random.ts'
import { outcomeBits, outcomeFromBits } from '../../src/buckets/batch.ts'

const batch = suite('batch outcomes')

type Request = 'put' | 'conditional' | 'delete'
const traits = {
  changes: () => 1,
  inlinedBytes: () => 0,
  isConditional: (request: Request) => request === 'conditional',
  isRemoval: (request: Request) => request === 'delete'
}
const bitsOf = (callers: Request[], codes: (ErrorCode | undefined)[]) => {
  const outcome = codes.map((code) => code && new CairnError(code, ''))
  return outcomeBits(traits, callers, outcome)
}
const replayed = (callers: Request[], codes: (ErrorCode | undefined)[]) =>
  outcomeFromBits(traits, callers, bitsOf(callers, codes))?.map((error) => error?.code)

batch('a full cluster and failed preconditions keep their bits', () => {
  assert.is(bitsOf(['conditional', 'put', 'conditional'], [undefined, undefined, 'PRECONDITION_FAILED']), 4n)
  assert.is(bitsOf(['put', 'delete'], ['FULL', undefined]), 1n)
})

batch('any outcome of up to twelve callers is replayed exactly', () => {
  const random = seeded(1)
  const oneOf = <T>(...items: T[]) => items[pick(random, items.length)] as T
  for (let round = 0; round < 500; round++) {
    const callers = Array.from({ length: 1 + pick(random, 12) }, () =>
      oneOf<Request>('put', 'conditional', 'delete')
    )
    const codes = callers.map(() =>
      oneOf<ErrorCode | undefined>(undefined, 'FULL', 'PRECONDITION_FAILED', 'BAD_REQUEST')
    )
    assert.equal(replayed(callers, codes), codes)
  }
})

batch('an outcome that does not fit is unknown, never success', () => {
  const callers = Array<Request>(1_000).fill('delete')
  const long = callers.map((_, i) => (i < 700 ? undefined : 'BAD_REQUEST'))
  assert.equal(replayed(callers, long), long)
  const mixed = callers.map((_, i) => (i % 2 === 0 ? undefined : 'BAD_REQUEST'))
  assert.is(replayed(callers, mixed), undefined)
  assert.is(replayed(['put'], ['REF_STALE']), undefined)
})

batch.run()
