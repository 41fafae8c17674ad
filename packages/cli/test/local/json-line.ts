import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLine } from '../../src/local/json-line.ts'

test('readline returns a value as one line, whatever separators its strings contain', async () => {
  const value = { home: 'a\nb\rc\u2028d\u2029e\\\u2028' }
  const values: unknown[] = []
  for await (const line of createInterface({ input: Readable.from(jsonLine(value)) }))
    values.push(JSON.parse(line))
  assert.equal(values, [value])
})

test.run()
