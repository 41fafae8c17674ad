/** Graphs of this node's disk usage and request rate, since its start and for a day at most. */
import { counted, sized } from '@cairn/core'
import { useLoaded } from '../controls/action.tsx'
import { api } from '../state/api.ts'
import { status } from '../state/state.ts'
import { duration } from '../text/times.ts'

const WIDTH = 600
const HEIGHT = 64

interface Sample {
  agoMs: number
  diskBytes: number
  requests: number
}

export function Graphs() {
  const { value, failure } = useLoaded(() => api<{ samples: Sample[] }>('GET', 'history'), [status.value])
  const samples = value?.samples ?? []
  const [first, last] = [samples[0], samples.at(-1)]
  const peak = Math.max(...samples.map(({ requests }) => requests))
  return (
    <section class="card padded" aria-labelledby="graphs">
      <h2 id="graphs">This node{first && `, last ${duration(first.agoMs)}`}</h2>
      {failure}
      {last && <Graph samples={samples} of="diskBytes" label={`Disk usage: ${sized(last.diskBytes)} now`} />}
      {last && (
        <Graph samples={samples} of="requests" label={`Busiest minute: ${counted(peak, 'request')}`} />
      )}
    </section>
  )
}

function Graph({ samples, of, label }: { samples: readonly Sample[]; of: keyof Sample; label: string }) {
  const [span, top] = [samples[0]?.agoMs || 1, Math.max(1, ...samples.map((sample) => sample[of]))]
  const points = samples.map((sample) => {
    const [x, y] = [WIDTH * (1 - sample.agoMs / span), HEIGHT - ((HEIGHT - 4) * sample[of]) / top]
    return `${x.toFixed(1)} ${y.toFixed(1)}`
  })
  const line = `M${points.join('L')}`
  return (
    <figure class="course graph">
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" role="img" aria-label={label}>
        <path class="area" d={`${line}V${HEIGHT}H0Z`} />
        <path class="line" d={line} />
      </svg>
      <figcaption>{label}</figcaption>
    </figure>
  )
}
