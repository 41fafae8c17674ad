/** Fixture: a second owner in an open network, who uses the same names and titles for other content. */

import { setTimeout as delay } from 'node:timers/promises'
import { parseStateTitle } from '@cairn/blocks'
import { type CairnNode, createNode } from '@cairn/node'
import * as assert from 'uvu/assert'
import { inScope, type Scope } from './scope.ts'
import { titleAt } from './titles.ts'

const POLL_MS = 20

export function withStranger(use: (scope: Scope, stranger: CairnNode) => Promise<void>): Promise<void> {
  const joined = async (scope: Scope): Promise<void> => {
    const listen = ['/ip4/127.0.0.1/tcp/0']
    const stranger = await createNode({ home: ':memory:', join: scope.node.invite(), local: true, listen })
    try {
      while ([scope.node, stranger].some((node) => node.peers().length < 2)) await delay(POLL_MS)
      await use(scope, stranger)
    } finally {
      await stranger.stop()
    }
  }
  return inScope(joined, { open: true, replicas: 2 })
}

/**
 * Runs a test alone, and then beside a stranger. Before each command the stranger copies the names, titles
 * and trash entries, and adds a later state to each backup. None of them may be gone at the end.
 */
export async function inBothScopes(use: (scope: Scope) => Promise<void>): Promise<void> {
  await inScope(use)
  await withStranger(async (scope, stranger) => {
    const { cid: root } = await stranger.client.putDir([{ path: 'a.txt', content: 'of the stranger' }])
    const [names, titles] = [new Set<string>(), new Set<string>()]
    const { cairn } = scope
    scope.cairn = async (...args) => {
      for (const { name, metadata } of await stranger.refs.list(scope.node.id)) {
        const state = parseStateTitle(metadata.title)
        for (const title of [metadata.title, state && titleAt(state.name, state.atMs + 1_000)])
          if (title !== undefined && !titles.has(title) && titles.add(title))
            await stranger.pin(root, { name: title })
        const { digests: _, ...copied } = metadata
        if (metadata.pin === undefined && !names.has(name) && names.add(name))
          await stranger.refs.set(name, { root, metadata: copied })
      }
      return await cairn(...args)
    }
    await use(scope).catch((error: Error) => {
      error.message = `beside a stranger: ${error.message}`
      throw error
    })
    assert.ok(names.size + titles.size > 0, 'the stranger had nothing to copy')
    assert.is((await stranger.refs.list(stranger.id)).length, 1 + names.size + titles.size)
  })
}
