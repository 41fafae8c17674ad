/** The form reader on seeded forms: whole, cut short and damaged, in any pieces and at any pace. */

import { buffer } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readForm } from '../../src/http/form.ts'
import { FORM_TYPE, formOf } from '../support/forms.ts'
import { type Draw, seededDraw, splitAtRandom } from '../support/pieces.ts'

/** Parts of a delimiter, and a run that exceeds the parser's buffers. */
const FRAGMENTS = ['a', '\r', '\r\n', '\r\n\r\n', '-', '--', '\r\n--Mar', 'x'.repeat(70_000)]
const DAMAGE = [...FRAGMENTS, '', '\r\n--Mark', '\r\n--Mark--', '\r\n--Mark\r\n', '"', ';']
const SEEDS = 300
const CUTS_MAX = 12
const MALFORMED = new Error('malformed')
const DISCONNECTED = new Error('disconnected')

/** The files of the form, or its error. */
async function read(form: Buffer, below: Draw, failure?: Error): Promise<unknown> {
  const pause = () => (below(3) === 0 ? nextTurn() : undefined)
  async function* body(): AsyncGenerator<Uint8Array> {
    for (const piece of splitAtRandom(form, below, CUTS_MAX)) {
      yield piece
      await pause()
    }
    if (failure !== undefined) throw failure
  }
  const files: string[] = []
  try {
    for await (const part of readForm(body(), { contentType: FORM_TYPE, malformed: () => MALFORMED })) {
      await pause()
      if (part.type === 'file') files.push(`${await buffer(part.bytes)}`)
    }
    return files
  } catch (error) {
    return error
  }
}

test('a form yields its files or throws, and ends only after its body', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const below = seededDraw(seed)
    const text = () => Array.from({ length: below(5) }, () => FRAGMENTS[below(FRAGMENTS.length)]).join('')
    const files = Array.from({ length: 1 + below(4) }, text)
    const form = formOf(files, below(2) === 0 ? {} : { note: text() })
    const what = `seed ${seed}`
    assert.equal(await read(Buffer.concat([form, Buffer.from(text())]), below), files, what)
    assert.is(await read(form, below, DISCONNECTED), DISCONNECTED, what)
    const [start = form] = splitAtRandom(form.subarray(0, -'-\r\n'.length), below)
    assert.is(await read(start, below), MALFORMED, what)
    assert.is(await read(start, below, DISCONNECTED), DISCONNECTED, what)
    const damage = (piece: Buffer) => [
      piece.subarray(below(3)),
      Buffer.from(`${DAMAGE[below(DAMAGE.length)]}`)
    ]
    const outcome = await read(Buffer.concat(splitAtRandom(form, below).flatMap(damage)), below)
    assert.ok(outcome === MALFORMED || Array.isArray(outcome), what)
  }
})

test.run()
