/** Large PUTs to Cairn by kind of data: the rate and the servers' CPU time, beside the floor. */
import { randomUUID } from 'node:crypto'
import type { Daemons } from './daemons.ts'
import { fillWithData, KINDS, MIB } from './data.ts'
import { type Floor, measureFloor } from './floor.ts'
import { type Endpoint, send } from './s3-client.ts'

const CLIENTS = 8
/** Eight blocks of each kind. */
const FLOOR_MIB_MAX = 40

export interface LargePuts {
  data: string
  mbPerSecond: number
  /** Of all servers until they are idle again, per MiB. */
  cpuMs: number
  floor: Floor
}

/** @param mib the size of all objects of one kind together */
export async function* largePuts(
  endpoint: Endpoint,
  daemons: Daemons,
  { mib, scratch }: { mib: number; scratch: string }
): AsyncGenerator<LargePuts> {
  const bodies = Array.from({ length: CLIENTS }, () => Buffer.alloc((mib * MIB) / CLIENTS))
  for (const data of ['mix', ...KINDS] as const) {
    const kinds = data === 'mix' ? KINDS : [data]
    for (const body of bodies) fillWithData(body, kinds)
    const [startMs, startCpu] = [performance.now(), daemons.cpuSeconds()]
    await Promise.all(bodies.map((body) => send(endpoint, 'PUT', randomUUID(), body)))
    const mbPerSecond = (mib * MIB) / 1_000 / (performance.now() - startMs)
    await daemons.idle()
    const cpuMs = (1_000 * (daemons.cpuSeconds() - startCpu)) / mib
    const floor = await measureFloor(scratch, Math.min(mib, FLOOR_MIB_MAX), kinds)
    yield { data, mbPerSecond, cpuMs, floor }
  }
}
