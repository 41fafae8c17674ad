/** Lazy proxy for the mirrors API, to keep the browser bundle small. */

import type { Caller, Mirrors } from './names/mirrors.ts'
import type { Refs } from './names/refs.ts'
import { listOf } from './nodes/list.ts'
import type { Nodes } from './nodes/nodes.ts'

export function lazyMirrors(nodes: Nodes, refs: Refs, caller: Caller): Mirrors {
  const load = async () => (await import('./lazy-calls.ts')).createMirrors(nodes, refs, caller)
  return {
    list: (...args) =>
      listOf(async function* () {
        yield* (await load()).list(...args)
      }),
    add: async (...args) => (await load()).add(...args),
    get: async (...args) => (await load()).get(...args),
    rm: async (...args) => (await load()).rm(...args),
    promote: async (...args) => (await load()).promote(...args),
    waitFor: async (...args) => (await load()).waitFor(...args)
  }
}
