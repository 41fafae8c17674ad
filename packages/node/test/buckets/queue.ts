import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { changeQueue } from '../../src/buckets/queue.ts'

const VOTE_MS = 40
const WRITERS = 8
const ROUNDS = 6

const queue = suite('bucket write queue')

queue('writers that return with their next write share a commit', async () => {
  const votes: number[] = []
  const { add } = changeQueue(async (callers) => {
    votes.push(callers.length)
    await new Promise((resolve) => setTimeout(resolve, VOTE_MS))
    return callers.map(() => undefined)
  })
  const write = async (writer: number): Promise<void> => {
    for (let i = 0; i < ROUNDS; i++) {
      await add([{ key: `${writer} ${i}` }])
      await new Promise((resolve) => setTimeout(resolve, writer % 4))
    }
  }
  await write(0)
  assert.equal(votes.splice(0), Array(ROUNDS).fill(1), 'a lone writer does not wait')
  const first = write(0)
  await new Promise((resolve) => setTimeout(resolve, VOTE_MS / 2))
  await Promise.all([first, ...Array.from({ length: WRITERS - 1 }, (_, i) => write(i + 1))])
  assert.is(
    votes.reduce((sum, callers) => sum + callers),
    WRITERS * ROUNDS
  )
  assert.ok(votes.length <= ROUNDS + 3, `votes of ${votes.join(', ')}`)
})

queue('writers that take longer than a commit still share one', async () => {
  let votes = 0
  const { add } = changeQueue(async (callers) => {
    votes++
    await new Promise((resolve) => setTimeout(resolve, VOTE_MS))
    return callers.map(() => undefined)
  })
  const write = async (writer: number): Promise<void> => {
    for (let i = 0; i < ROUNDS; i++) {
      await add([{ key: `${writer} ${i}` }])
      await new Promise((resolve) => setTimeout(resolve, (2 * VOTE_MS * writer) / WRITERS))
    }
  }
  await Promise.all(Array.from({ length: WRITERS }, (_, i) => write(i)))
  assert.ok(votes <= ROUNDS + 1, `${votes} votes`)
})

queue('the queue stops waiting for writers that return late', async () => {
  let [votes, waits, sinceMs] = [0, 0, 0]
  const { add } = changeQueue(async (callers) => {
    votes++
    const firstMs = Math.min(...callers.map(([change]) => Number(change?.key)))
    if (performance.now() - Math.max(sinceMs, firstMs) > VOTE_MS / 3) waits++
    await new Promise((resolve) => setTimeout(resolve, VOTE_MS))
    sinceMs = performance.now()
    return callers.map(() => undefined)
  })
  const write = async (writer: number): Promise<void> => {
    await new Promise((resolve) => setTimeout(resolve, writer % 2 === 0 ? 0 : VOTE_MS / 2))
    for (let i = 0; i < 2 * ROUNDS; i++) {
      await add([{ key: `${performance.now()}` }])
      await new Promise((resolve) => setTimeout(resolve, 5 * VOTE_MS))
    }
  }
  await Promise.all(Array.from({ length: WRITERS }, (_, i) => write(i)))
  assert.ok(waits < votes / 2, `${waits} of ${votes} votes began late, though others waited for them`)
})

queue.run()
