/** Slow responses: keep-alive lines let a node work for longer than the client's idle timeout. */
// beside others
import { createClient, type UsageReport, type WorkProgress } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Lone, loneNode } from '../../packages/gateway/test/support/lone.ts'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'

const late = suite('a client of slow nodes')

const REPORT: UsageReport = {
  names: [],
  blocks: 3,
  bytes: 30,
  logicalBytes: 30,
  stored: { nodes: 1, bytes: 30, savedBytes: 0 },
  garbage: { blocks: 0, bytes: 0 }
}
/** Makes the node stream progress lines however quickly it finishes. */
const LINES_AT_ONCE = { linesMs: 0, blanksMs: 0, signMs: 1 }

async function asking(
  node: Lone,
  use: (client: ReturnType<typeof createClient>) => Promise<void>,
  onProgress?: (progress: WorkProgress) => void
): Promise<void> {
  const serving = await serveNode(node, { onStop: () => {}, patience: LINES_AT_ONCE })
  try {
    await use(createClient({ url: serving.url, token: node.token, ...(onProgress && { onProgress }) }))
  } finally {
    await serving.close()
  }
}

late('the client receives progress during the work, and then the result', async () => {
  const received = Promise.withResolvers<WorkProgress>()
  const node = loneNode()
  node.usage = async ({ onProgress } = {}) => {
    onProgress?.({ names: 2, of: 3 })
    await received.promise // finish only after the client has received progress
    return REPORT
  }
  const use = async (client: ReturnType<typeof createClient>) =>
    assert.equal(await client.admin.usage(), REPORT)
  await asking(node, use, (progress) => {
    if (progress.names !== undefined) received.resolve(progress)
  })
  assert.equal(await received.promise, { names: 2, of: 3 })
})

late('an error after progress lines is reported unchanged', async () => {
  const node = loneNode()
  node.unpin = async () => {
    throw new CairnError('NOT_FOUND', 'there is no such pin', { hint: 'look' })
  }
  await asking(node, async (client) => {
    const error = await client.pins.rm('bafkreicouv3sksjuzxb3rbb6rziy6duakk2aikegsmtqtz5rsuppjorxsa').then(
      () => undefined,
      (cause) => cause
    )
    assert.ok(CairnError.is(error, 'NOT_FOUND'))
    assert.is(error.hint, 'look')
  })
})

late('a result may be longer than a progress line', async () => {
  const node = loneNode()
  const names = Array.from({ length: 5_000 }, (_, i) => ({
    owner: node.id,
    name: `name ${i}`,
    kind: 'ref' as const,
    sequence: 1,
    replicas: 1,
    roots: 1,
    blocks: 1,
    bytes: 1,
    own: { blocks: 1, bytes: 1 },
    unread: 0
  }))
  node.usage = async () => ({ ...REPORT, names })
  await asking(node, async (client) => assert.equal((await client.admin.usage()).names, names))
})

late.run()
