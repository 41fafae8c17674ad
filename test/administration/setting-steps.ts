/** Steps that change the settings of names while they are written without a break. */
import { pick } from '@cairn/core'
import * as assert from 'uvu/assert'
import { putObjects } from '../../packages/node/test/support/objects.ts'
import { assertClaimed } from './checks.ts'
import type { Operator, Steps } from './operator.ts'
import { BUSY_BUCKETS } from './writers.ts'

/** Further writes per node during one command. */
const WRITES = 12

const latest = ({ client }: Operator, name: string) => client.refs.get(name, { latest: true })
const anyBucket = ({ random }: Operator) => BUSY_BUCKETS[pick(random, BUSY_BUCKETS.length)] as string

/** Runs a command with the worst timing: a write is acknowledged between its reads and its update. */
async function writeBeforeUpdate({ node, expected, run }: Operator, line: string): Promise<void> {
  const { set } = node.refs
  node.refs.set = async (...request) => {
    node.refs.set = set
    const key = `between/${expected.size}`
    await putObjects(node, 'busy', { [key]: Buffer.from(line) })
    expected.set(`busy/${key}`, line)
    return await set(...request)
  }
  await run(line)
  assert.is(node.refs.set, set, 'the command has updated a name')
}

export const SETTING_STEPS: Steps = {
  async 'retention of a busy bucket'(operator) {
    const { writers, retry } = operator
    await writeBeforeUpdate(operator, 'ref set busy busy --keep 0')
    await writeBeforeUpdate(operator, 'ref set busy ./busy/ --keep 1')
    await writers.beside(WRITES, () => retry('ref set busy busy --keep 0'), 'busy')
    assert.is((await latest(operator, 'busy')).keep, 0)
  },
  async 'a failed change of replicas'(operator) {
    const { writers, disturb } = operator
    const fail = () => disturb('ref set busy busy --replicas 1', 'failed-vote')
    assert.not(await writers.beside(WRITES, fail, 'busy'))
    // At once, because a later change of the factor would claim all blocks again.
    await assertClaimed(operator, async () => [await latest(operator, 'busy')])
  },
  async 'replicas of a busy bucket'(operator) {
    const { writers, retry } = operator
    const name = anyBucket(operator)
    for (const replicas of [2, 3]) {
      await writers.beside(WRITES, () => retry(`ref set ${name} ${name} --replicas ${replicas}`), name)
      assert.is((await latest(operator, name)).replicas, replicas)
    }
    await assertClaimed(operator, async () => [await latest(operator, name)])
  },
  async 'replicas of the network'(operator) {
    const { writers, retry } = operator
    await writers.beside(WRITES, () => retry('network set replicas 2 --yes'))
    for (const name of BUSY_BUCKETS) assert.is((await latest(operator, name)).replicas, 2)
  },
  async 'voters, quota and compression'(operator) {
    const { writers, retry } = operator
    await writers.beside(WRITES, () => retry('ref share busy'), 'busy')
    await writers.beside(WRITES, () => retry('s3 quota versioned --size 1GB'), 'versioned')
    await retry('network set compression on')
    await retry('network set min-copies majority')
  }
}
