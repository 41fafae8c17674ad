import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError, type ErrorCode } from '../../src/base/errors.ts'
import { pick, seeded } from '../../src/base/random.ts'
import { CALLERS_MAX, outcomeBits, outcomeFromBits } from '../../src/buckets/batch.ts'

const batch = suite('batch outcomes')

type Request = 'put' | 'conditional' | 'delete'
const traits = {
  changes: () => 1,
  inlinedBytes: () => 0,
  isConditional: (request: Request) => request === 'conditional',
  isRemoval: (request: Request) => request === 'delete'
}
type Kind = ErrorCode | 'enabled' | 'suspended' | undefined
const bitsOf = (callers: Request[], codes: Kind[]) => {
  const outcome = codes.map((code) =>
    code === 'enabled' || code === 'suspended' ? code : code && new CairnError(code, '')
  )
  return outcomeBits(traits, callers, outcome)
}
const replayed = (callers: Request[], codes: Kind[]) =>
  outcomeFromBits(traits, callers, bitsOf(callers, codes))?.map((one) =>
    typeof one === 'object' ? one.code : one
  )

batch('a full cluster and failed preconditions keep their bits', () => {
  assert.is(bitsOf(['conditional', 'put', 'conditional'], [undefined, undefined, 'PRECONDITION_FAILED']), 4n)
  assert.is(bitsOf(['put', 'delete'], ['FULL', undefined]), 1n)
})

batch('any outcome of a batch is replayed exactly, and fits into the table', () => {
  const random = seeded(1)
  const oneOf = <T>(...items: T[]) => items[pick(random, items.length)] as T
  const accepted: Kind[] = [undefined, 'enabled', 'suspended']
  const refused: Kind[] = [
    'FULL',
    'PRECONDITION_FAILED',
    'OBJECT_LOCKED',
    'QUOTA_EXCEEDED',
    'CLOCK_UNCONFIRMED',
    'BAD_REQUEST',
    'TOO_LARGE'
  ]
  for (let round = 0; round < 300; round++) {
    const length = round % 10 === 0 ? CALLERS_MAX : 1 + pick(random, 12)
    const callers = Array.from({ length }, (_, i) =>
      oneOf<Request>('put', i < 50 ? 'conditional' : 'put', 'delete')
    )
    const kinds = Array.from({ length: 1 + pick(random, 20) }, () => oneOf(...accepted, ...refused))
    const codes = callers.map(() => oneOf(...kinds))
    assert.equal(replayed(callers, codes), codes)
    assert.ok(bitsOf(callers, codes).toString(16).length < 450)
  }
})

batch('an outcome that does not fit is unknown, never success', () => {
  const callers = Array<Request>(CALLERS_MAX + 1).fill('delete')
  const mixed = callers.map((_, i) => (i % 2 === 0 ? undefined : 'BAD_REQUEST'))
  assert.is(replayed(callers, mixed), undefined)
  assert.is(replayed(['put'], ['REF_STALE']), undefined)
})

batch.run()
