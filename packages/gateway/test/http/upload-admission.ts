/** Silent uploads are suspended within a memory limit, and evicted only beyond it. */
import { EventEmitter, once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  createUploadAdmission,
  EVICT_MS,
  HELD_BYTES_MAX,
  UPLOADS_MAX
} from '../../src/http/upload-admission.ts'
import { manualClock } from '../support/manual-clock.ts'
import { all } from '../support/served.ts'

const PIECE = new Uint8Array(HELD_BYTES_MAX)

/** An upload that sends one piece, and is then silent until its connection closes. */
function startSilent(withAdmission: ReturnType<typeof createUploadAdmission>) {
  const upload = Object.assign(new EventEmitter(), {
    isAdmitted: false,
    destroyed: false,
    destroy() {
      upload.destroyed = true
      upload.emit('close')
    }
  })
  async function* body(): AsyncGenerator<Uint8Array> {
    yield PIECE
    upload.isAdmitted = true
    await once(upload, 'close')
  }
  void all(withAdmission(body(), upload as unknown as ServerResponse))
  return upload
}

test('an upload is evicted only if it cannot be suspended, and a closed one frees its memory', async () => {
  const clock = manualClock()
  const withAdmission = createUploadAdmission(clock)
  for (let round = 0; round < 2; round++) {
    const uploads = Array.from({ length: 2 * UPLOADS_MAX + 1 }, () => startSilent(withAdmission))
    const countAfter = async (ms: number) => {
      clock.advance(ms)
      await nextTurn()
      const admitted = uploads.filter(({ isAdmitted }) => isAdmitted).length
      return { admitted, evicted: uploads.filter(({ destroyed }) => destroyed).length }
    }
    assert.equal(await countAfter(0), { admitted: UPLOADS_MAX, evicted: 0 })
    assert.equal(await countAfter(1_000), { admitted: 2 * UPLOADS_MAX, evicted: 0 })
    assert.equal(await countAfter(EVICT_MS - 1_000), { admitted: 2 * UPLOADS_MAX, evicted: 0 })
    assert.equal(await countAfter(2_000), { admitted: uploads.length, evicted: 1 })
    for (const upload of uploads) upload.destroy()
  }
})

test.run()
