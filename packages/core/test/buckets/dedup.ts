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

dedup('pipelined batches commit in any order, once, and replay their own outcomes', () => {
  const version = { epoch: 0, sequence: 1 }
  const random = seeded(1)
  const sent: BatchStamp[] = []
  const inFlight: BatchStamp[] = []
  const applied = new Map<BatchStamp, bigint>()
  let text = '1'
  for (let step = 0; step < 2_000; step++) {
    const serial = sent.length + 1
    const pipelined = serial - (inFlight[0]?.serial ?? serial)
    if (pipelined < 32)
      for (const list of [sent, inFlight])
        list.push(sent[serial - 1] ?? { session: 's', serial, pipelined, base: version })
    const table = readDedup(text, version)
    const old = sent[pick(random, sent.length)] as BatchStamp
    if (applied.has(old)) assert.is.not(batchStatus(table, old).type, 'new')
    const stamp = inFlight[pick(random, inFlight.length)] as BatchStamp
    const outcome = applied.get(stamp)
    assert.equal(
      batchStatus(table, stamp),
      outcome === undefined ? { type: 'new' } : { type: 'committed', outcome }
    )
    if (outcome !== undefined) inFlight.splice(inFlight.indexOf(stamp), 1)
    else {
      applied.set(stamp, BigInt(171 * pick(random, 3)))
      text = writeDedup(recordBatch(table, stamp, applied.get(stamp) as bigint))
    }
  }
})

dedup.run()
