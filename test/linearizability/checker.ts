/** The bucket specification in `porcupine/`, against small histories with a known verdict. Needs Go. */
// limit: 200 s
// beside others
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { buildChecker, type Operation, WHY_NO_CHECKER } from './history.ts'

/** An operation on the key `k`. Each follows the one before, unless it gives its own start. */
type Step = Pick<Operation, 'type'> & Partial<Operation>

const put = (value: string, more: Partial<Step> = {}): Step => ({ type: 'put', value, ...more })
const get = (value: string, more: Partial<Step> = {}): Step => ({ type: 'get', value, ...more })
const UNKNOWN = { outcome: 'unknown' } as const
const UPLOAD: Step[] = [
  { type: 'create-upload', upload: 'u' },
  { type: 'upload-part', upload: 'u', value: 'm' }
]
const COMPLETE: Step = { type: 'complete-upload', upload: 'u', value: 'm' }

const LEGAL: Record<string, Step[]> = {
  'a read during a write': [put('a'), put('b'), get('a', { startUs: 20 })],
  'a failed write that never takes effect': [put('a'), put('b', UNKNOWN), get('a')],
  'a failed write that takes effect late': [put('a', UNKNOWN), put('b'), get('b'), get('a')],
  'one winner': [put('a', { if: 'absent' }), put('b', { if: 'absent', outcome: 'refused' }), get('a')],
  'a completed upload': [...UPLOAD, get(''), COMPLETE, { type: 'list', listing: { k: 'm' } }],
  'a deleted bucket': [{ type: 'delete-bucket' }, put('a', { outcome: 'no-bucket' })]
}

const ILLEGAL: Record<string, Step[]> = {
  'a stale read': [put('a'), put('b'), get('a')],
  'a lost write': [put('a'), get('')],
  'a write that takes effect twice': [put('a', UNKNOWN), get('a'), put('b'), get('a')],
  'a delete that takes effect twice': [put('a'), { type: 'delete', ...UNKNOWN }, get(''), put('b'), get('')],
  'two winners': [put('a'), put('b', { if: 'a' }), put('c', { if: 'a', startUs: 20 })],
  'a refusal without a reason': [put('a'), put('b', { if: 'a', outcome: 'refused' })],
  'a refused write that takes effect': [put('a'), put('b', { if: 'absent', outcome: 'refused' }), get('b')],
  'a delete that ignores its condition': [put('a'), { type: 'delete', if: 'b' }],
  'a listing with a gap': [put('a'), put('b', { key: 'l' }), { type: 'list', listing: { l: 'b' } }],
  'a lost upload': [...UPLOAD, { ...COMPLETE, outcome: 'refused' }],
  'an upload that outlives its bucket': [
    ...UPLOAD,
    { type: 'delete-bucket' },
    { type: 'create-bucket' },
    COMPLETE
  ],
  'a bucket that is denied': [{ type: 'head-bucket', outcome: 'no-bucket' }],
  'a bucket that is replaced': [put('a'), { type: 'create-bucket' }, get('')],
  'a deleted bucket that was not empty': [put('a'), { type: 'delete-bucket' }]
}

const checker = suite('linearizability checker')

checker('accepts every legal history and rejects every illegal one', () => {
  if (WHY_NO_CHECKER !== undefined) return console.log(`SKIPPED: ${WHY_NO_CHECKER}`)
  const history = Object.entries({ ...LEGAL, ...ILLEGAL }).flatMap(([bucket, steps]) =>
    [{ type: 'create-bucket' } as Step, ...steps].map((step, i): Operation => {
      return { bucket, key: 'k', outcome: 'ok', startUs: 10 * i, endUs: 10 * i + 5, ...step }
    })
  )
  const folder = mkdtempSync(join(tmpdir(), 'cairn-checker-'))
  try {
    assert.equal(
      buildChecker(folder)(history).map(({ bucket, result }) => `${bucket}: ${result}`),
      Object.keys(ILLEGAL).map((bucket) => `${bucket}: Illegal`)
    )
  } finally {
    rmSync(folder, { recursive: true })
  }
})

checker.run()
