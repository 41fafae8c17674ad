/** Nodes whose outgoing messages are counted by type. */
import type { CairnNode } from '../../src/api/node.ts'
import type { NodeOptions } from '../../src/api/options.ts'
import { createNodeWith } from '../../src/node.ts'
import { perform } from '../../src/perform.ts'

/** @param sent incremented for each message */
export function createCounted(options: NodeOptions, sent: Map<string, number>): Promise<CairnNode> {
  return createNodeWith(options, {
    perform(shell, action) {
      if (action.type === 'send') sent.set(action.message.type, (sent.get(action.message.type) ?? 0) + 1)
      perform(shell, action)
    }
  })
}
