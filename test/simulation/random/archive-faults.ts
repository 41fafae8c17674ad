/**
 * The loss of one node's archive of pins, or of some of its rows. The other nodes have every record, so the
 * oracle allows nothing for it. The step ends once the node has had the time to copy them.
 */
import { damageArchive, deleteArchive } from '../scenario/archive.ts'
import type { Host } from '../scenario/host.ts'
import { untilConnected } from '../scenario/network.ts'
import { SECOND } from '../scenario/simulate.ts'
import { doWork, type Episode, fault, HEALTHY } from './episode-parts.ts'
import { membersOf, type Run } from './run.ts'

/** Enough for a catch-up, and for a comparison of the archives with every peer. */
const COPY_MS = 30 * SECOND

export const archiveEpisode: Episode = ({ random }) => [
  HEALTHY,
  doWork({ type: 'put-unnamed', change: 'edits' }),
  doWork({ type: 'put-unnamed', change: 'edits' }),
  doWork({ type: 'unpin' }),
  fault({ type: random.pick(['lose-archive', 'damage-archive']) }),
  doWork({ type: 'gc' }, 'any')
]

/** Call it in a steady run, while every node is online. */
export async function harmArchive(
  run: Run,
  host: Host,
  type: 'lose-archive' | 'damage-archive'
): Promise<void> {
  const { sim } = run
  await sim.sleep(COPY_MS)
  await host.shutDown()
  sim.record(`${host.name}: ${type}`)
  if (type === 'lose-archive') deleteArchive(host)
  else damageArchive(host, sim.random)
  await host.start('start')
  await host.cairn('scrub --now')
  await untilConnected(sim, membersOf(run))
  await sim.sleep(COPY_MS)
}
