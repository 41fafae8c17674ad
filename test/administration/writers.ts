/**
 * A writer on each node, which adds objects to two buckets and deletes some. They write while a command runs,
 * up to a number of writes, so a slow machine does not make the test larger.
 */
import { CairnError, pick, type Random } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import { putObjects } from '../../packages/node/test/support/objects.ts'

/** The first mostly has a log. The second has versioning. */
export const BUSY_BUCKETS = ['busy', 'versioned'] as const
/** Too large to travel with its commit. */
const LARGE_BYTES = 140_000

/** The content of each path that was acknowledged and not deleted. */
export type Expected = Map<string, string>

export interface Writers {
  /** Runs `work` beside at most `writes` writes per node. */
  beside<T>(writes: number, work: () => Promise<T>, bucket?: string): Promise<T>
  readonly counts: { acknowledged: number; failed: number }
}

export function createWriters(nodes: readonly CairnNode[], expected: Expected, random: Random): Writers {
  const counts = { acknowledged: 0, failed: 0 }
  let serial = 0
  async function write(node: CairnNode, name: string): Promise<void> {
    const key = `written/${++serial}`
    const isLarge = pick(random, 32) === 0
    const content = `${name}/${key}`.padEnd(isLarge ? LARGE_BYTES : 200, '.')
    try {
      if (isLarge) await node.client.bucket(name).put(key, content)
      else await putObjects(node, name, { [key]: Buffer.from(content) })
      counts.acknowledged++
      if (pick(random, 8) === 0) await node.buckets.change(name, [{ key }])
      else expected.set(`${name}/${key}`, content)
    } catch (error) {
      if (!CairnError.is(error)) throw error
      counts.failed++
    }
  }
  return {
    counts,
    async beside(writes, work, bucket = BUSY_BUCKETS[pick(random, 4) === 0 ? 1 : 0]) {
      let isOver = false
      const working = work().finally(() => {
        isOver = true
      })
      const writing = nodes.map(async (node) => {
        for (let i = 0; i < writes && !isOver; i++) await write(node, bucket)
      })
      await Promise.allSettled([working, ...writing])
      await Promise.all(writing)
      return await working
    }
  }
}
