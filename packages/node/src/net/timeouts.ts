/** Scaling of dial and handshake timeouts. */
import { type Config, DEFAULTS } from '@cairn/core'

/** At most two minutes per dial. */
const TIMEOUT_FACTOR_MAX = 12

/**
 * The timeout multiplier, which scales with the probe timeout. When hundreds of nodes share a machine, dials
 * that time out waste their work and are retried.
 */
export function timeoutFactorOf({ probeTimeoutMs = DEFAULTS.probeTimeoutMs }: Partial<Config> = {}): number {
  return Math.min(TIMEOUT_FACTOR_MAX, Math.max(1, probeTimeoutMs / DEFAULTS.probeTimeoutMs))
}
