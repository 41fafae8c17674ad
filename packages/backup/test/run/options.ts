import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { BackupOptions } from '../../src/api/options.ts'
import { changesOf } from '../../src/run/options.ts'

test('only the options that are given change the remembered settings', () => {
  assert.equal(changesOf({ name: 'a', encrypt: true, replicas: 2 }), {})
  const given = { retention: { daily: 7, last: undefined }, exclude: [], hidden: false }
  assert.equal(changesOf({ name: 'a', ...given }), { ...given, retention: { daily: 7 } })
})

test('options that would remove states or files by mistake are refused', () => {
  const cases: [unknown, RegExp][] = [
    [{ retention: {} }, /needs one of the rules/],
    [{ retention: 7 }, /needs one of the rules/],
    [{ retention: { last: 0 } }, /from 1 to/],
    [{ retention: { last: '7' } }, /whole number/],
    [{ retention: { daily: Number.NaN } }, /whole number/],
    [{ retention: { last: 1, keepDaily: 7 } }, /keepDaily is not a retention rule/],
    [{ exclude: '*.tmp' }, /list of patterns/],
    [{ exclude: [' '] }, /none of them empty/],
    [{ hidden: 'yes' }, /true or false/],
    [{ timeZone: 'Europe/Atlantis' }, /not a time zone/],
    [{ name: undefined }, /needs a name/]
  ]
  for (const [options, message] of cases)
    assert.throws(() => changesOf({ name: 'a', ...(options as object) } as BackupOptions), message)
})

test.run()
