/** Scaling of dial and handshake timeouts. */
import { type Config, DEFAULTS } from '@cairn/core'

/** Two minutes for a dial. */
const PATIENCE_MAX = 12

/**
 * How many times as long as usual: as much longer as a probe may take. Where hundreds of nodes share a
 * machine, dials that are given up cost as much as others, and are tried again.
 */
export function timeoutsOf({ probeTimeoutMs = DEFAULTS.probeTimeoutMs }: Partial<Config> = {}): number {
  return Math.min(PATIENCE_MAX, Math.max(1, probeTimeoutMs / DEFAULTS.probeTimeoutMs))
}
