import * as crypto from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { HashWorker } from '../../src/hashing/worker.ts'

const worker = suite('hashing worker')
const bytes = crypto.randomBytes(3_000)

worker('a stream yields the digests of each content, across jobs', async () => {
  const thread = new HashWorker()
  const names = ['md5', 'sha512'] as const
  const of = (from: number, to: number) => names.map((name) => crypto.hash(name, bytes.subarray(from, to)))
  const answers = await Promise.all([
    thread.run({ stream: 1, algorithms: names, bytes: bytes.subarray(0, 100), ends: [10, 10] }),
    thread.run({ stream: 1, bytes: bytes.subarray(100), ends: [2_900], isLast: true })
  ])
  await thread.close()
  assert.equal(answers, [[...of(0, 10), ...of(10, 10)], of(10, 3_000)])
})

worker('a thread that fails rejects its pending and later jobs', async () => {
  const thread = new HashWorker()
  const jobs = [thread.run({ stream: 1, bytes, ends: [] }), thread.run({ blocks: [] })]
  await Promise.allSettled(jobs)
  const all = await Promise.allSettled([...jobs, thread.run({ blocks: [] })])
  assert.equal(
    all.map(({ status }) => status),
    ['rejected', 'rejected', 'rejected']
  )
  assert.ok(thread.hasExited)
})

worker.run()
