import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { codeOfNode, describeFailure, EXIT, failureText, lastFailureIn } from '../../src/output/failure.ts'

const failure = suite('failure')
const plain = { prose: (_style: string, text: string) => text }

failure('an error has a message, a code and a hint', () => {
  const error = new CairnError('NO_PROVIDER', 'no member holds bafy…4e', { hint: 'cairn status bafy…4e' })
  assert.is(
    failureText(describeFailure(error), plain),
    `error: no member holds bafy…4e${' '.repeat(34)}NO_PROVIDER\n  try: cairn status bafy…4e`
  )
})

failure('the code stays apart from a long message, and further lines are indented', () => {
  const error = new CairnError('INTERNAL', `${'x'.repeat(80)}\nthe log`)
  assert.is(failureText(describeFailure(error), plain), `error: ${'x'.repeat(80)}  INTERNAL\n  the log`)
})

failure('control characters in an error are escaped', () => {
  const text = failureText(
    describeFailure(new CairnError('BAD_NAME', 'a\u001b[2Jb', { hint: 'c\u009bd' })),
    plain
  )
  assert.not.match(text, /[^\P{Cc}\n]/u)
})

failure('system errors keep their code and map to an exit code', () => {
  const missing = Object.assign(new Error('ENOENT: no such file'), { code: 'ENOENT', syscall: 'stat' })
  assert.equal(
    [describeFailure(missing).code, describeFailure(missing).exit, describeFailure(missing).hint],
    ['ENOENT', 4, 'check the path']
  )
  assert.not.match(failureText(describeFailure(missing), plain), 'ENOENT', 'it is for programs')
  assert.match(describeFailure(Object.assign(missing, { path: '' })).message, /^the empty path: /)
  const full = Object.assign(new Error('ENOSPC'), { code: 'ENOSPC', syscall: 'write' })
  assert.is(describeFailure(full).exit, 9)
  const other = Object.assign(new Error('EIO'), { code: 'EIO', syscall: 'read' })
  assert.is(describeFailure(other).exit, 1)
})

failure('a timeout exits with 5; a bug exits with 1 and is labelled', () => {
  assert.is(describeFailure(new DOMException('t', 'TimeoutError')).exit, 5)
  const defect = describeFailure(new TypeError('x is not a function'))
  assert.equal([defect.code, defect.exit], ['INTERNAL', 1])
  assert.match(String(defect.hint), /report it/)
  assert.is(describeFailure('a string').message, 'a string')
})

failure('an error from another copy of the package is recognised', () => {
  const foreign = Object.assign(new Error('gone'), { name: 'CairnError', code: 'NOT_FOUND', hint: 'h' })
  const described = describeFailure(foreign)
  assert.equal([described.code, described.exit, described.hint], ['NOT_FOUND', 4, 'h'])
})

failure('only a missing or wrong token is answered with CAIRN_TOKEN', () => {
  const hintFor = (hint: string) => describeFailure(new CairnError('UNAUTHORIZED', 'no', { hint })).hint
  assert.match(`${hintFor('send "authorization: Bearer TOKEN"')}`, /^set CAIRN_TOKEN/)
  assert.is(hintFor('run the command on that node'), 'run the command on that node')
})

failure('a failed start exits with the exit code of the node', () => {
  const { usage, unreachable, notFound, timeout, integrity, auth, quota, failure: plainly } = EXIT
  for (const exit of [plainly, usage, unreachable, notFound, timeout, integrity, auth, quota])
    assert.is(new CairnError(codeOfNode(exit), 'it ended').exit, exit)
  assert.is(codeOfNode(null), 'INTERNAL', 'it was killed')
})

failure('the failure at the end of a log is read back, and a crash is no failure', () => {
  const failure = { code: 'LOCKED', message: 'two\nlines', hint: 'this\nor that' }
  const text = failureText(describeFailure(CairnError.from(failure)), plain)
  assert.equal(lastFailureIn(`starting\n${text}\n`), failure)
  assert.equal(lastFailureIn(`starting\n${JSON.stringify({ v: 1, error: failure })}\n`), failure)
  assert.equal(lastFailureIn('error: /a: permission denied\n'), { message: '/a: permission denied' })
  assert.is(lastFailureIn(`${text}\ncrashed: TypeError\n    at main\n`), undefined)
})

failure.run()
