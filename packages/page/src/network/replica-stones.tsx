/** Replica indicator: one stone per wanted copy, solid if every block has that copy. */

const STONES_MAX = 5
const WIDTH = 200
const GROUND = 172

/** Left edge, width, height and tilt of each stone from the ground up: drawn to look piled, not stacked. */
const SHAPES: readonly [x: number, width: number, height: number, tilt: number][] = [
  [18, 164, 44, 0],
  [36, 126, 37, -2],
  [52, 98, 31, 2.5],
  [66, 70, 25, -3],
  [80, 44, 19, 3]
]

export function Stones({ copies, wanted }: { copies: number; wanted: number }) {
  const shown = Math.min(wanted, STONES_MAX)
  // with more copies than stones, one is hollow as long as any copy is missing
  const solid = copies >= wanted ? shown : Math.min(copies, shown - 1)
  let top = GROUND
  const stones = SHAPES.slice(0, shown).map(([x, width, height, tilt], i) => {
    top -= height - 1
    return (
      <path
        key={i}
        class={i < solid ? 'solid' : 'missing'}
        d={stone(x, top, width, height)}
        {...rotated(x, top, width, tilt)}
      />
    )
  })
  const label = `${copies} of ${wanted} copies`
  return (
    <svg class="stones" viewBox={`0 ${top - 12} ${WIDTH} ${GROUND - top + 24}`} role="img" aria-label={label}>
      {stones}
    </svg>
  )
}

/** Flatter below than above, as stones lie. */
function stone(x: number, y: number, width: number, height: number): string {
  const [right, bottom, waist] = [x + width, y + height, y + height * 0.58]
  return (
    `M${x} ${waist} C${x} ${y + height * 0.15} ${x + width * 0.2} ${y} ${x + width * 0.48} ${y} ` +
    `S${right} ${y + height * 0.12} ${right} ${waist} ` +
    `S${right - width * 0.1} ${bottom} ${x + width * 0.5} ${bottom} ` +
    `S${x} ${bottom - height * 0.02} ${x} ${waist}Z`
  )
}

function rotated(x: number, y: number, width: number, degrees: number): { transform: string } {
  return { transform: `rotate(${degrees} ${x + width / 2} ${y})` }
}
