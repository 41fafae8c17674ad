import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseRange, partOf, writePartSizes } from '../../src/s3/range.ts'

const range = suite('ranges')

range('a valid range selects its bytes, and an invalid header selects all', () => {
  const table: [header: string | undefined, start: number | undefined, end?: number][] = [
    ['bytes=0-0', 0, 0],
    ['bytes=2-5', 2, 5],
    ['bytes=2-', 2, 9],
    ['bytes=2-99', 2, 9],
    ['bytes=-3', 7, 9],
    ['bytes=-99', 0, 9],
    ['bytes=5-2', undefined],
    ['bytes=-', undefined],
    ['bytes=0-1,4-5', undefined],
    ['items=0-1', undefined],
    [undefined, undefined]
  ]
  for (const [header, start, end] of table)
    assert.equal(parseRange(header, 10), start === undefined ? undefined : { start, end }, header)
  for (const beyond of ['bytes=10-', 'bytes=10-20', 'bytes=-0'])
    assert.throws(() => parseRange(beyond, 10), /outside the object/, beyond)
  assert.throws(() => parseRange('bytes=0-', 0))
  assert.throws(() => parseRange('bytes=-5', 0))
})

range('parts are found by their numbers', () => {
  const sizes = [5, 5, 5, 2, 0]
  const text = writePartSizes(sizes)
  assert.is(text, '3*5,2,0')
  const object = { headers: { 'x-amz-mp-parts': text }, size: 17 }
  assert.equal(partOf(object, 1), { range: { start: 0, end: 4 }, count: 5 })
  assert.equal(partOf(object, 3), { range: { start: 10, end: 14 }, count: 5 })
  assert.equal(partOf(object, 4), { range: { start: 15, end: 16 }, count: 5 })
  assert.equal(partOf(object, 5), { range: undefined, count: 5 })
  assert.throws(() => partOf(object, 6), /5 parts/)
  assert.equal(partOf({ size: 3 }, 1), { range: { start: 0, end: 2 }, count: undefined })
  assert.throws(() => partOf({ size: 3 }, 2), /1 part/)
})

range('with 1,000 different part sizes only the count is stored, and no wrong range is returned', () => {
  const text = writePartSizes(Array.from({ length: 1_000 }, (_, i) => i))
  assert.is(text, '#1000')
  assert.throws(
    () => partOf({ headers: { 'x-amz-mp-parts': text }, size: 499_500 }, 2),
    /sizes of this object were not stored/
  )
})

range.run()
