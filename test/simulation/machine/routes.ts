/** Routing between machines: who can dial whom, under which source address, and with which latency. */
import { createHash } from 'node:crypto'
import type { Machine } from './machine.ts'

export const LOOPBACK = '127.0.0.1'
const LOOPBACK_MS = 0.05
const LAN_MS = 0.3
/** A segment takes up to this fraction longer than the lines' latency. */
const JITTER = 0.5

export function isLoopback(address: string): boolean {
  return address === LOOPBACK || address === 'localhost'
}

export function publicAddressOf({ router, address }: Machine): string {
  return router?.address ?? address
}

/** The source port that a destination outside sees. */
export function publicPortOf({ router }: Machine, localPort: number, destination: string): number {
  if (router?.kind !== 'symmetric') return localPort
  return 1_024 + (createHash('sha256').update(`${localPort} ${destination}`).digest().readUInt16BE() % 30_000)
}

function areNeighbours(a: Machine, b: Machine): boolean {
  return a.router !== undefined && a.router === b.router
}

export function areApart(a: Machine, b: Machine): boolean {
  return a.line.side !== b.line.side
}

/** The machine that answers a dial, and the source address that it sees. Undefined if nothing answers. */
export function routeTo(from: Machine, address: string): { to: Machine; source: string } | undefined {
  if (isLoopback(address)) return { to: from, source: LOOPBACK }
  if (address === from.address) return { to: from, source: address }
  const to = from.world.machines.find(
    (one) => one.address === address && (one.router === undefined || areNeighbours(from, one))
  )
  if (to === undefined || !to.isOn || to.line.isCut || from.line.isCut || areApart(from, to)) return undefined
  return { to, source: areNeighbours(from, to) ? from.address : publicAddressOf(from) }
}

export function latencyMs(from: Machine, to: Machine): number {
  if (from === to) return LOOPBACK_MS
  const baseMs = areNeighbours(from, to) ? LAN_MS : from.line.latencyMs + to.line.latencyMs
  return baseMs * (1 + JITTER * from.world.random.fraction())
}
