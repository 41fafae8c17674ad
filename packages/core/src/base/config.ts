/**
 * Core settings, each with its default, unit and rationale. `configure` rejects combinations that cannot
 * work. Fixed limits are in `limits.ts`.
 */

export const DATA_DEFAULTS = {
  /**
   * Minimum silence from a holder, while others respond, before the next member stands in for it. A stopped
   * node thus delays a put by under a second. Longer than a busy event loop turn with a sync.
   */
  standInLeastMs: 400,
  /** Silence from a holder after which a fallback is used in any case. Above a group commit's p99. */
  standInAfterMs: 1_500,
  /** Initial backoff before a broken transfer is retried when no other member is left; doubles each time. */
  resendAfterMs: 1_000,
  /** A put fails after this time without progress. The error names the blocks that lack receipts. */
  putTimeoutMs: 60_000,
  /** Silence from a member after which a read also asks the next one. */
  hedgeAfterMs: 400,
  /**
   * Minimum wait before a repair also asks another source. The actual wait is adaptive (`rto.ts`), up to half
   * of `fetchTimeoutMs`. Above a group commit on a stalled disk.
   */
  repairHedgeMs: 2_000,
  /** A read fails after this time without progress. */
  readTimeoutMs: 30_000,
  /**
   * A fetch without progress is cancelled after this. The transport notices a stall much earlier; this
   * catches what it misses.
   */
  fetchTimeoutMs: 120_000,
  /** Delay before repair fetches a missing block, which the writer may still be sending. */
  settleMs: 2_000,
  /** Limit on the rate at which this member fetches missing replicas; 0 for none. Reads are not limited. */
  repairBytesPerSecond: 0,
  /** Minimum interval between anti-entropy rounds, over all peers. */
  compareIntervalMs: 250,
  /** Anti-entropy interval for a peer that has not seen our latest changes. */
  compareChangedMs: 1_000,
  /**
   * Anti-entropy interval for an idle peer. In a large network, in-sync peers wait longer (`scheduler.ts`).
   */
  compareIdleMs: 5_000,
  /** Timeout of an anti-entropy round. */
  compareTimeoutMs: 5_000,
  /** Initial backoff after a failed repair fetch; doubles each time. */
  retryMs: 1_000,
  /** Maximum backoff after a failed repair fetch. */
  retryMaxMs: 30_000,
  /**
   * Retention of a surplus replica: a year, counted from process start. A node that was offline once tends to
   * go offline again, and the replica saves a repair each time (Carbonite, NSDI 2006, keeps them for ever).
   */
  trimAfterMs: 31_536_000_000,
  /** Retention of a surplus replica when free space is short. An estimate: four repair delays. */
  trimShortMs: 60_000,
  /** Interval between trim attempts of up to `trimKeys` replicas: the deletion rate. An estimate. */
  trimIntervalMs: 1_000,
  /** Timeout of a trim attempt. The holders may have to verify all replicas before they promise. */
  trimTimeoutMs: 20_000,
  /** Backoff for a slot after a trim attempt got too few promises. */
  trimRetryMs: 30_000,
  /** Interval between audits. Each audits the next member that shares slots with this one. */
  auditIntervalMs: 300_000,
  /**
   * In a private network, a member that has served no client for this long audits only every
   * `auditIdleIntervalMs`, so that its disk and those of its peers can sleep.
   */
  auditIdleAfterMs: 1_200_000,
  auditIdleIntervalMs: 86_400_000,
  /**
   * Grace period before an unclaimed block is collected, so that a mistaken `rm` can be undone. Counted from
   * when this process first found it unclaimed or, in a large backlog, from its tombstone (`gc/scan.ts`).
   */
  collectGraceMs: 600_000,
  /** Idle time after which an upload is abandoned and its claims end. An estimate. */
  uploadIdleMs: 86_400_000,
  /** The same while the receiving node is full, so that an oversized put frees its space sooner. */
  uploadIdleFullMs: 3_600_000,
  /** Interval between scans for unclaimed blocks, and between rounds. An estimate. */
  collectIntervalMs: 2_000,
  /** The same in a backlog and during `gc --now`. Four queries a round stay below `questionsPerSecond`. */
  collectHurryMs: 250,
  /** Timeout of a garbage collection round. */
  collectTimeoutMs: 10_000,
  /** Initial interval between tombstone broadcasts; doubles until the holders change. */
  collectedTellMs: 3_600_000,
  /**
   * Tombstone lifetime while no member is absent for long (`gc/tombstones.ts`): `forgetMs` plus a day for
   * messages in flight.
   */
  keepEndedMs: 8 * 24 * 3_600_000,
  /** Interval between a node's sweeps for leaked claims (`gc/leaks.ts`). */
  checkClaimsMs: 7 * 24 * 3_600_000,
  /** Claims and tombstones on a block from which further pins share one claim (`claims/pool.ts`). */
  crowdedClaims: 256,
  /** Recent or expiring pins and removed names that stay in memory, at about 10 KiB each. */
  refCacheMax: 2_048,
  /**
   * Time after which the record of a removed pin is dropped, and an expired pin is removed. Safety does not
   * depend on it. It lets sleeping nodes learn the removal first, and claim groups release the pin.
   */
  dropRemovedPinsMs: 86_400_000
}

export type DataConfig = Readonly<typeof DATA_DEFAULTS>

export const DEFAULTS = {
  ...DATA_DEFAULTS,

  /** Replication factor. Three replicas survive two losses within one repair window. */
  replicas: 3,
  /** Delay before a dead member's blocks are re-replicated, so that a restart moves no data. */
  repairDelayMs: 15_000,

  /** Interval between probes (SWIM's protocol period; memberlist's LAN value). */
  probeIntervalMs: 1_000,
  /** Wait for a direct ack before probing indirectly. Above the p99 between sites. */
  probeTimeoutMs: 400,
  /** Number of indirect probes (SWIM's k; §3.1 shows that 3 suffice). */
  indirectProbes: 3,
  /** Maximum factor by which a slow member reduces its probe rate (Lifeguard §4.1: S = 8). */
  healthFactorMax: 8,

  /**
   * From suspect to dead once other members agree: `min = suspicionMinMs * max(1, log10(members))`. Long
   * enough for two lost refutations in a row. Lifeguard's alpha (§4.2) of 2.5 at an interval of 1 s.
   */
  suspicionMinMs: 2_500,
  /**
   * From suspect to dead if no other member agrees: `max = suspicionMaxFactor * min`. After c confirmations
   * of k wanted it is `max - (max - min) * log(c + 1) / log(k + 1)`. Lifeguard's beta. With 5, a lone
   * observer decides within 15 s at five members.
   */
  suspicionMaxFactor: 5,
  /** Confirmations after which `min` applies: `k = min(confirmations, floor((members - 1) / 2))`. */
  confirmations: 3,

  /** A rumour is sent with `ceil(rumourFactor * log2(members + 1))` messages (SWIM's lambda, §4.1). */
  rumourFactor: 3,
  /** Interval at which new rumours are pushed in messages of their own (memberlist: 200 ms). */
  newsIntervalMs: 250,
  /** Fanout of that push (memberlist: 3). */
  newsPeers: 3,

  /**
   * Interval between member table syncs, multiplied by `max(1, log10(members))`. An estimate: 3 kB in 4 s at
   * 10,000 members, where tables always differ somewhere.
   */
  exchangeIntervalMs: 1_000,
  /** Between attempts to reach one of the dead members, so that a healed partition rejoins. An estimate. */
  retryDeadMs: 5_000,
  /** Time after which an offline member leaves the member table. An awaited one is still dialled. */
  forgetMs: 7 * 24 * 3_600_000,
  /** Timer delay from which this node counts as stalled, so that others' silence proves nothing. */
  gapMs: 1_000,

  /** Initial backoff between dials of a join address; doubles up to `joinRetryMaxMs`. */
  joinRetryMs: 1_000,
  joinRetryMaxMs: 60_000,
  /**
   * Absence of a member after which local discovery starts, in case its address changed; also the discovery
   * interval. An estimate: longer than all machines need to restart after a power cut.
   */
  lookAfterMs: 60_000,
  /** Interval between writes of the member list to disk. */
  keepIntervalMs: 30_000
}

export type Config = Readonly<typeof DEFAULTS>

function check(holds: boolean, what: string): void {
  if (!holds) throw new RangeError(what)
}

/** Adds the defaults. @throws RangeError for a combination that cannot work */
export function configure(overrides: Partial<Config> = {}): Config {
  const config = { ...DEFAULTS, ...overrides }
  for (const [name, value] of Object.entries(config)) {
    check(Number.isFinite(value) && value >= 0, `${name} must be a number that is not negative`)
  }
  const { replicas, joinRetryMs } = config
  check(Number.isInteger(replicas) && replicas >= 1 && replicas <= 32, 'replicas: 1 … 32')
  check(config.probeTimeoutMs > 0, 'probeTimeoutMs must be positive')
  check(
    config.probeTimeoutMs * 2 < config.probeIntervalMs,
    'probeTimeoutMs must be below half of probeIntervalMs: an indirect probe takes as long again'
  )
  check(
    config.suspicionMinMs >= 2 * config.probeIntervalMs,
    'suspicionMinMs must leave two probe intervals to refute'
  )
  check(config.suspicionMaxFactor >= 1, 'suspicionMaxFactor must be at least 1')
  check(config.healthFactorMax >= 1, 'healthFactorMax must be at least 1')
  check(config.newsIntervalMs > 0 && config.exchangeIntervalMs > 0, 'intervals must be positive')
  check(config.retryDeadMs > 0 && config.keepIntervalMs > 0, 'intervals must be positive')
  check(config.gapMs >= config.probeTimeoutMs, 'gapMs must not be below probeTimeoutMs')
  check(joinRetryMs > 0 && joinRetryMs <= config.joinRetryMaxMs, 'joinRetryMs … joinRetryMaxMs')
  check(config.lookAfterMs > 0, 'lookAfterMs must be positive')
  check(config.forgetMs > 0, 'forgetMs must be positive')
  check(config.keepEndedMs > config.forgetMs, 'keepEndedMs must be above forgetMs')
  return Object.freeze(config)
}
