// limit: 600 s
// own process
// beside others
// release only
/** What each shortcut of node/src/claims saves: one workload is counted with it and without. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compile, type Edit } from './machine/bundle.ts'
import type { Files, Host } from './scenario/host.ts'
import { formNetwork, untilHealthy } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
/** A shortcut that saves a smaller share is not worth its code. */
const SAVING_MIN = 0.1

interface Shortcut {
  readonly removal: Edit
  /** Summed over all nodes. */
  readonly metric: string
  /** Resolves to the work that is counted. */
  prepare(sim: Simulation, hosts: readonly Host[]): Promise<() => Promise<unknown>>
}

/** 100 folders of 4 small files. */
function tree({ random }: Simulation): Files {
  return Object.fromEntries(Array.from({ length: 400 }, (_, i) => [`d${i % 100}/f${i}`, random.bytes(200)]))
}

async function updateOfOneFile(sim: Simulation, [host]: readonly Host[]) {
  const files = tree(sim)
  const update = async (): Promise<void> => {
    host!.writeFiles('/tree', { ...files, changed: sim.random.bytes(200) })
    await host!.cairn('put /tree --name tree')
    await sim.sleep(30 * SECOND)
  }
  for (let i = 0; i < 3; i++) await update()
  return update
}

const SHORTCUTS: Record<string, Shortcut> = {
  'a commit relies on the claims of its upload': {
    removal: { file: 'node/src/claims/client-uploads.ts', find: '? upload.blocks : []', put: '? [] : []' },
    metric: 'cairn_index_rows_total',
    async prepare(sim, [host]) {
      host!.writeFiles('/tree', tree(sim))
      return () => host!.cairn('put /tree --name tree')
    }
  },
  'a commit that lists its new blocks walks no tree': {
    removal: {
      file: 'node/src/claims/commit-claims.ts',
      find: 'if (added === undefined) return',
      put: 'return'
    },
    metric: 'cairn_blocks_read_total',
    async prepare(sim, [host]) {
      await host!.s3('PUT', '/bkt')
      return async () => {
        for (let i = 0; i < 10; i++) {
          await host!.s3('PUT', `/bkt/k${i}`, { body: sim.random.bytes(140_000) })
          await host!.cairn('ref get bkt --latest')
        }
      }
    }
  },
  'the collector keeps reference counts': {
    removal: {
      file: 'node/src/claims/tombstones.ts',
      find: 'indexes.use(id, collect)',
      put: 'collect(createMemoryIndex())'
    },
    metric: 'cairn_blocks_read_total',
    prepare: updateOfOneFile
  },
  'the collector reads no counts of shared links': {
    removal: { file: 'core/src/collector/reference-counts.ts', find: '1, new Set(linked))', put: '1)' },
    metric: 'cairn_index_rows_total',
    prepare: updateOfOneFile
  },
  'a commit claims only what its predecessor lacks': {
    removal: { file: 'node/src/claims/tree-claims.ts', find: 'inBases.has(cid) || ', put: '' },
    metric: 'cairn_index_rows_total',
    prepare: updateOfOneFile
  }
}

async function cost({ metric, prepare }: Shortcut, edits: readonly Edit[]): Promise<number> {
  const scenario = async (sim: Simulation): Promise<number> => {
    const hosts = ['a', 'b', 'c'].map((name) => sim.host(name))
    await formNetwork(
      sim,
      hosts.map((host) => [host, '--capacity 64MiB'])
    )
    const work = await prepare(sim, hosts)
    const total = async (): Promise<number> => {
      await untilHealthy(sim, hosts[0]!)
      const values = await Promise.all(hosts.map((host) => host.metric(metric)))
      return values.reduce((sum, value) => sum + value)
    }
    const before = await total()
    await work()
    return (await total()) - before
  }
  return await simulate(SEED, scenario, await compile(edits))
}

const shortcuts = suite('shortcuts of claims')

for (const [name, shortcut] of Object.entries(SHORTCUTS)) {
  shortcuts(name, async () => {
    const [shipped, without] = [await cost(shortcut, []), await cost(shortcut, [shortcut.removal])]
    const result = `${name}: ${shortcut.metric} rises by ${shipped} instead of ${without}`
    console.log(result)
    assert.ok(shipped <= (1 - SAVING_MIN) * without, result)
  })
}

shortcuts.run()
