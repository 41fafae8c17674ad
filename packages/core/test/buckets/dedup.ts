import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { pick, seeded } from '../../src/base/random.ts'
import { type BatchStamp, batchStatus, readDedup, recordBatch, writeDedup } from '../../src/buckets/dedup.ts'

const dedup = suite('bucket deduplication')

dedup('no batch is new twice, across replays, evictions, lost tables and recoveries', () => {
  const seen = new Set<string>()
  for (let seed = 1; seed <= 20; seed++) {
    const random = seeded(seed)
    const version = { epoch: 0, sequence: 1 }
    const sent: BatchStamp[] = []
    const applied = new Map<BatchStamp, bigint>()
    let text: string | undefined
    for (let serial = 1; serial <= 500; serial++) {
      const fresh = { session: `session${pick(random, 3 * seed)}`, serial, base: { ...version } }
      sent.push(fresh)
      const stamp = random() < 0.5 ? fresh : (sent[pick(random, sent.length)] as BatchStamp)
      const table = readDedup(text, version)
      const status = batchStatus(table, stamp)
      seen.add(status.type)
      if (stamp === fresh) assert.is(status.type, 'new')
      if (status.type === 'committed') assert.is(status.outcome, applied.get(stamp))
      if (status.type !== 'new') continue
      assert.not(applied.has(stamp), `seed ${seed}: batch ${stamp.serial} was applied twice`)
      applied.set(stamp, BigInt(serial))
      text = writeDedup(recordBatch(table, stamp, BigInt(serial)))
      assert.ok(text.length <= 512)
      version.sequence++
      if (random() < 0.01) text = random() < 0.5 ? undefined : '0 damaged'
      if (random() < 0.005) version.epoch++
    }
  }
  assert.equal([...seen].sort(), ['committed', 'expired', 'new'])
})

dedup.run()
