import { runInNewContext } from 'node:vm'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError, type ErrorCode, errorsOf, isError } from '../../src/base/errors.ts'

const errors = suite('errors')

errors('an error carries its code, hint, cause, HTTP status and exit code', () => {
  const cause = new Error('below')
  const error = new CairnError('NOT_FOUND', 'no such block', { hint: 'look elsewhere', cause })
  assert.ok(error instanceof Error)
  assert.equal([error.name, error.code, error.message], ['CairnError', 'NOT_FOUND', 'no such block'])
  assert.equal([error.hint, error.cause], ['look elsewhere', cause])
  assert.equal([error.status, error.exit, error.retryable], [404, 4, false])
})

errors('an error without a cause has no cause property', () => {
  assert.not.ok('cause' in new CairnError('FULL', 'x'))
  assert.is(new CairnError('FULL', 'x').hint, undefined)
})

errors('public exit codes and statuses are stable', () => {
  const fixed: [ErrorCode, number, number, boolean][] = [
    ['BAD_REQUEST', 400, 2, false],
    ['UNAUTHORIZED', 401, 8, false],
    ['NOT_FOUND', 404, 4, false],
    ['TOO_FEW_REPLICAS', 503, 11, true],
    ['BLOCK_CORRUPT', 502, 7, true],
    ['UNREACHABLE', 503, 3, true],
    ['TIMEOUT', 504, 5, true],
    ['FULL', 507, 9, true],
    ['INTERNAL', 500, 1, false]
  ]
  for (const [code, status, exit, retryable] of fixed) {
    const error = new CairnError(code, 'x')
    assert.equal([error.status, error.exit, error.retryable], [status, exit, retryable], code)
  }
})

errors('recognises errors from other realms, but not lookalikes', () => {
  for (const made of ['new Error("x")', 'new RangeError("x")', 'new AggregateError([1])']) {
    const error: unknown = runInNewContext(made)
    assert.not.instance(error, Error)
    assert.ok(isError(error), made)
  }
  assert.ok(isError(new DOMException('x', 'TimeoutError'), 'TimeoutError'))
  assert.ok(isError(runInNewContext('new RangeError()'), 'RangeError'))
  assert.not.ok(isError(runInNewContext('new TypeError()'), 'RangeError'))
  for (const none of [undefined, null, 'Error', { name: 'Error', message: '' }]) assert.not.ok(isError(none))
  assert.equal([...errorsOf(runInNewContext('new AggregateError([1, 2])'))], [1, 2])
  assert.equal([errorsOf(3), errorsOf(new AggregateError([]))].flat().length, 2)
})

errors.run()
