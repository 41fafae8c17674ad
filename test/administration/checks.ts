/** The invariants: acknowledged writes read back, and every block has the copies that its name asks for. */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import * as assert from 'uvu/assert'
import { claimedFactors } from '../../packages/node/test/support/failed-proposals.ts'
import { eventually } from '../../packages/node/test/support/nodes.ts'
import type { Operator } from './operator.ts'

export async function assertReadable({ client, expected }: Operator): Promise<void> {
  const wrong: string[] = []
  for (const [name, paths] of Map.groupBy(expected.keys(), (path) => path.split('/')[0] as string)) {
    const found = new Map<string, string>()
    try {
      for await (const entry of client.walk(name)) {
        const path = [name, ...entry.path].join('/')
        if (expected.has(path)) found.set(path, await (await client.get(entry.cid)).text())
      }
    } catch (error) {
      if (!CairnError.is(error)) throw error
      wrong.push(`${name}: ${error.message}`)
    }
    wrong.push(...paths.filter((path) => found.get(path) !== expected.get(path)))
  }
  assert.ok(wrong.length === 0, `${wrong.length} of ${expected.size} writes are lost: ${wrong.slice(0, 5)}`)
}

interface Retained {
  name?: string | undefined
  root?: CID | undefined
  replicas: number
}

/** Claims decide the copies that stay, so this finds a loss before the surplus replicas are trimmed. */
export async function assertClaimed({ network }: Operator, list: () => Promise<Retained[]>): Promise<void> {
  const nodes = network.servers.map(({ node }) => node)
  await untilNoProblem(list, async (root, replicas) => {
    const [least = replicas] = await claimedFactors(nodes, root)
    return least < replicas
      ? `has ${replicas} replicas, and blocks that are claimed with ${least}`
      : undefined
  })
}

export async function assertReplicated(operator: Operator): Promise<void> {
  const { node } = operator
  await assertClaimed(operator, () => node.refs.list())
  await untilNoProblem(
    () => node.refs.list(),
    async (root, replicas) => {
      const { byCopies } = await node.statusOf(root, { replicas })
      const least = byCopies.findIndex((blocks) => blocks > 0)
      return least >= 0 && least < replicas ? `has blocks with ${least} of ${replicas} copies` : undefined
    }
  )
}

/** Blocks reach the stores a moment after their commit, and a fold may replace a root during its check. */
async function untilNoProblem(
  list: () => Promise<Retained[]>,
  problemOf: (root: CID, replicas: number) => Promise<string | undefined>
): Promise<void> {
  const passed = new Set<string>()
  let last = ''
  const isClean = async (): Promise<boolean> => {
    for (const { name, root, replicas } of await list()) {
      if (root === undefined || passed.has(`${root} ${replicas}`)) continue
      const problem = await problemOf(root, replicas).catch((error: unknown) => {
        if (!CairnError.is(error, 'NO_PROVIDER')) throw error
        return error.message
      })
      last = `${name} ${problem}`
      if (problem !== undefined) return false
      passed.add(`${root} ${replicas}`)
    }
    return true
  }
  await eventually(isClean, () => last)
}
