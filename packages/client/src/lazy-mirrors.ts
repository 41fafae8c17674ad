/** Lazy proxy for the mirrors API, to keep the browser bundle small. */

import type { By, Mirrors } from './names/mirrors.ts'
import type { Refs } from './names/refs.ts'
import { listOf } from './nodes/list.ts'
import type { Nodes } from './nodes/nodes.ts'

export function lazyMirrors(nodes: Nodes, refs: Refs, by: By): Mirrors {
  const load = async () => (await import('./lazy-calls.ts')).createMirrors(nodes, refs, by)
  return {
    list: (...given) =>
      listOf(async function* () {
        yield* (await load()).list(...given)
      }),
    add: async (...given) => (await load()).add(...given),
    get: async (...given) => (await load()).get(...given),
    rm: async (...given) => (await load()).rm(...given),
    promote: async (...given) => (await load()).promote(...given),
    waitFor: async (...given) => (await load()).waitFor(...given)
  }
}
