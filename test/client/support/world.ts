/** In-memory nodes behind real HTTP servers, for the duration of a test. */

import { type Client, type ClientOptions, createClient } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { ServeOptions } from '@cairn/gateway'
import * as assert from 'uvu/assert'
import { type Lone, loneNode } from '../../../packages/gateway/test/support/lone.ts'
import { serveNode } from '../../../packages/gateway/test/support/splitting.ts'
import { someBytes } from '../../support/data.ts'
import { type BadProxy, type Fault, startProxy } from './proxy.ts'

/** Options of a put without the digests of its file, which take most of the CPU time of a large one. */
export const BARE = { digests: [] }

export interface World {
  /** A node and its url. */
  node(options?: Partial<ServeOptions>): Promise<{ node: Lone; url: string; close: () => Promise<void> }>
  proxy(upstream: string, fault: Fault, only?: RegExp): Promise<BadProxy>
}

/** Wraps a test body and closes everything that it opened. */
export function withWorld(body: (world: World) => Promise<void>): () => Promise<void> {
  return async () => {
    const open: (() => Promise<void>)[] = []
    try {
      await body({
        async node(options) {
          const node = loneNode()
          const { url, close } = await serveNode(node, { onStop: () => {}, ...options })
          open.push(close)
          return { node, url, close }
        },
        async proxy(upstream, fault, only) {
          const proxy = await startProxy(upstream, fault, only)
          open.push(proxy.close)
          return proxy
        }
      })
    } finally {
      for (const close of open.reverse()) await close()
    }
  }
}

/** A client of these nodes. A proxy uses the token of the node behind it. */
export function clientOf(
  at: readonly (readonly [url: string, node: Lone])[],
  options: ClientOptions = {}
): Client {
  return createClient({ urls: at.map(([url, { token }]) => ({ url, token })), ...options })
}

/** Cheap pseudo-random bytes, which neither deduplicate nor compress. */
export function randomBytes(length: number, seed = 1): Uint8Array {
  return someBytes(length, seed)
}

/** The CairnError that a promise rejects with. */
export async function failureOf(promise: PromiseLike<unknown>): Promise<CairnError> {
  try {
    await promise
  } catch (error) {
    assert.ok(CairnError.is(error), String(error))
    return error
  }
  return assert.unreachable('it succeeded') as never
}

export async function until(condition: () => boolean): Promise<void> {
  for (let i = 0; i < 6_000 && !condition(); i++) await new Promise((resolve) => setTimeout(resolve, 10))
  assert.ok(condition(), 'waited a minute')
}
