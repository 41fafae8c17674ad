/** The calls for the history of a name. They are loaded on first use, to keep the browser bundle small. */
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from './download/fetch-blocks.ts'
import { locate } from './download/get.ts'
import type { RollbackDependencies } from './history/rollback.ts'
import type { RefHistory } from './history/types.ts'
import type { Pins } from './names/pins.ts'
import type { Refs } from './names/ref-types.ts'
import { listOf, listOfAll } from './nodes/list.ts'

interface HistoryDependencies extends RollbackDependencies {
  refs: Refs
  pins: Pins
  /** Reads content by name, with decryption where needed. */
  contents: {
    fetchBlock: FetchBlock
    locate(target: CID | string, signal?: AbortSignal): Promise<CID | string>
  }
}

const load = () => import('./lazy-calls.ts')

export function lazyHistory(deps: HistoryDependencies): RefHistory {
  const { fetchBlock, locate: resolveName } = deps.contents
  return {
    history: (name, options = {}) =>
      listOfAll(async () => (await load()).historyEntries(deps, name, options)),
    diff: (from, to, { signal } = {}) =>
      listOf(async function* () {
        const { diffTrees, statesToCompare } = await load()
        const [before, after] =
          to === undefined ? await statesToCompare(deps.refs, `${from}`, signal) : [from, to]
        const cidOf = async (state: CID | string) =>
          locate(fetchBlock, await resolveName(state, signal), signal)
        yield* diffTrees(await cidOf(before), await cidOf(after), (cid) => fetchBlock(cid, { signal }))
      }),
    rollback: async (name, options = {}) => (await load()).rollBack(deps, name, options)
  }
}
