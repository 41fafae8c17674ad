/** The lines of the network map. CSS lays out the nodes, and this layer measures where they ended up. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { connectorOf, type Port } from '../text/connectors.ts'
import type { Line } from '../text/network-map.ts'

/** Lines leave a node towards the other column. In a single column they leave to the right. */
function portsIn(frame: Element): Record<string, Port> {
  const origin = frame.getBoundingClientRect()
  const ports = [...frame.querySelectorAll<HTMLElement>('[data-node]')].map((element) => {
    const { left, right, top, height } = element.getBoundingClientRect()
    const side = left - origin.left > origin.width / 2 ? -1 : 1
    return [
      element.dataset.node,
      { x: (side > 0 ? right : left) - origin.left, y: top + height / 2 - origin.top, side }
    ]
  })
  return Object.fromEntries(ports)
}

/** Covers its parent, which contains an element with `data-node` for each node. */
export function MapLines({ lines, isDense }: { lines: readonly Line[]; isDense: boolean }) {
  const layer = useRef<SVGSVGElement>(null)
  const [ports, setPorts] = useState<Record<string, Port>>({})
  useLayoutEffect(() => {
    const frame = layer.current?.parentElement as HTMLElement
    // It reports once at the start, so every new set of lines is measured too.
    const observer = new ResizeObserver(() => setPorts(portsIn(frame)))
    observer.observe(frame)
    return () => observer.disconnect()
  }, [lines])
  return (
    <svg ref={layer} class="lines" aria-hidden="true">
      {lines.map(({ type, from, to }) => {
        const [start, end] = [ports[from], ports[to]]
        if (start === undefined || end === undefined) return null
        const { line, head } = connectorOf(type, start, end, isDense)
        return (
          <g key={`${type} ${from} ${to}`} class={type}>
            <path class="line" d={line} />
            {head === undefined ? (
              <circle class="end" cx={end.x} cy={end.y} r={3.5} />
            ) : (
              <path class="end" d={head} />
            )}
          </g>
        )
      })}
    </svg>
  )
}

export function Legend() {
  return (
    <ul class="legend" aria-label="Legend">
      {['direct', 'relayed', 'repair'].map((type) => (
        <li key={type}>
          <svg class="lines" viewBox="0 -6 36 12" aria-hidden="true">
            <g class={type}>
              <path class="line" d={type === 'repair' ? 'M4 0H22' : 'M4 0H36'} />
              {type === 'repair' && <path class="end" d="M36 0L26-5.5v11Z" />}
            </g>
          </svg>
          {type}
        </li>
      ))}
    </ul>
  )
}
