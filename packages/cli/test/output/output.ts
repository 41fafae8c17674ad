import { PassThrough } from 'node:stream'
import { cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createOutput, type Streams } from '../../src/output/output.ts'

const output = suite('output')

output('JSON has CIDs as strings and bytes as hexadecimal, at any depth', () => {
  const stdout = new PassThrough()
  const streams = { stdin: new PassThrough(), stdout, stderr: new PassThrough() } as unknown as Streams
  const cid = cidOf(Uint8Array.of(1))
  const value = { root: cid, history: [{ root: cid }], record: Uint8Array.of(1, 255), none: undefined }
  createOutput(streams, { json: true, quiet: false, color: false }).result(value, () => '')
  const reported = JSON.parse(String(stdout.read()))
  assert.equal(reported, { v: 1, root: `${cid}`, history: [{ root: `${cid}` }], record: '01ff' })
})

output.run()
