import * as crypto from 'node:crypto'
import { once } from 'node:events'
import * as os from 'node:os'
import * as threads from 'node:worker_threads'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Asked, type Beside, work } from '../../src/hashing/worker-main.ts'

const asideWork = suite('aside-work')

const memory = new SharedArrayBuffer(3_000)
const bytes = crypto.randomFillSync(new Uint8Array(memory))
const digestOf = ({ name, offset, length }: Asked) =>
  crypto.hash(name, bytes.subarray(offset, offset + length))

/** The answers of a thread that is made of the function's text alone. */
async function answersTo(batches: readonly Asked[][], beside?: Beside): Promise<unknown[]> {
  const { port1, port2 } = new threads.MessageChannel()
  const alone: typeof work = Function(`return (${work})`)()
  alone({ ...threads, parentPort: port1 }, crypto, os, 0, beside)
  const found: unknown[] = []
  port2.on('message', (hashed) => found.push(hashed))
  for (const batch of batches) port2.postMessage(batch)
  while (found.length < batches.length) await once(port2, 'message')
  port2.close()
  return found
}

asideWork('it hashes what lies in shared memory, in the order asked', async () => {
  const batches: Asked[][] = [
    [{ memory, offset: 1_000, name: 'sha256', length: 2_000 }],
    [{ memory, offset: 0, name: 'sha512', length: 1 }]
  ]
  assert.equal(
    await answersTo(batches),
    batches.map((batch) => batch.map(digestOf))
  )
})

asideWork('the longest blocks of SHA-256 go side by side if they are enough, the others alone', async () => {
  const long = (offset: number): Asked => ({ memory, offset, name: 'sha256', length: 1_000 })
  const [short, other] = [
    { ...long(1), length: 10 },
    { ...long(2), name: 'sha512' as const }
  ]
  const batches = [
    [long(3), short, long(4), other, long(5)],
    [long(6), long(7), short]
  ]
  const together: number[] = []
  const hash: Beside['hash'] = (blocks) => {
    together.push(blocks.length)
    return blocks.map((block) => crypto.hash('sha256', block))
  }
  assert.equal(
    await answersTo(batches, { least: 3, hash }),
    batches.map((batch) => batch.map(digestOf))
  )
  assert.equal(together, [3])
})

asideWork.run()
