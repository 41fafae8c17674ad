/**
 * Geometry of the lines of the network map. A line between the two columns is an S-curve. Lines within a
 * column share one vertical lane for each type, so that fifty of them look like one. In a dense map the
 * paths between the columns use those lanes too.
 */
import type { Line } from './network-map.ts'

/** The point of a node's box at which lines start and end, px. */
export interface Port {
  x: number
  y: number
  /** 1 if lines leave to the right, -1 if to the left. */
  side: 1 | -1
}

/** The distance of each lane from the ports, px. The phone's margin in map.css has space for all. */
const LANES: Record<Line['type'], number> = { direct: 22, relayed: 33, repair: 46 }
const CORNER = 10
/** Repair leaves below a port and arrives above it, so that it does not cover the path. */
const REPAIR_OFFSET = 8
const ARROW = { length: 10, halfWidth: 5.5 }

/** SVG path data of a line, and for repair also of its arrowhead. */
export function connectorOf(
  type: Line['type'],
  from: Port,
  to: Port,
  isDense = false
): { line: string; head?: string } {
  const isCurved = from.side !== to.side && (type === 'repair' || !isDense)
  const route = (start: Port, end: Port) =>
    isCurved ? curve(start, end) : viaLane(start, end, to.x + to.side * LANES[type])
  if (type !== 'repair') return { line: route(from, to) }
  const end = { ...to, x: to.x + to.side * ARROW.length, y: to.y - REPAIR_OFFSET }
  return {
    line: route({ ...from, y: from.y + REPAIR_OFFSET }, end),
    head: `M${to.x} ${end.y}L${end.x} ${end.y - ARROW.halfWidth}v${2 * ARROW.halfWidth}Z`
  }
}

function curve(from: Port, to: Port): string {
  const middle = (from.x + to.x) / 2
  return `M${from.x} ${from.y}C${middle} ${from.y} ${middle} ${to.y} ${to.x} ${to.y}`
}

function viaLane(from: Port, to: Port, x: number): string {
  const cornerY = Math.sign(to.y - from.y) * Math.min(CORNER, Math.abs(to.y - from.y) / 2)
  return (
    `M${from.x} ${from.y}H${x - from.side * CORNER}Q${x} ${from.y} ${x} ${from.y + cornerY}` +
    `V${to.y - cornerY}Q${x} ${to.y} ${x - to.side * CORNER} ${to.y}H${to.x}`
  )
}
