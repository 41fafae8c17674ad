/**
 * Core settings, each with its default, unit and rationale. `configure` rejects combinations that cannot
 * work. Fixed limits are in `limits.ts`.
 */

export const DATA_DEFAULTS = {
  /**
   * When a member has not answered for this long, and others have, the next member in the order is asked to
   * stand in. So a member that stops delays a put by less than a second. Above the turn of a busy event loop
   * with a sync.
   */
  standInLeastMs: 400,
  /** When a member has not answered for this long, another is always asked. Above a group commit's p99. */
  standInAfterMs: 1_500,
  /** If no other member is left, one whose transfer broke off is tried again after this, then twice this. */
  resendAfterMs: 1_000,
  /** A put without its receipts fails after this, and names the blocks that are short. */
  putTimeoutMs: 60_000,
  /** When a member that is asked for a read has sent nothing for this long, the next member is asked, too. */
  hedgeAfterMs: 400,
  /**
   * The least time that repair waits for a silent member before it asks another one, too. `pace.ts` says how
   * long it waits. Above a group commit on a stalled disk. The longest wait is half of `fetchTimeoutMs`.
   */
  repairHedgeMs: 2_000,
  /** A read that no member has answered fails after this. */
  readTimeoutMs: 30_000,
  /**
   * A fetch without progress is cancelled after this. The transport notices a stall much earlier; this
   * catches what it misses. 2 MiB at 256 kbit/s take 66 s.
   */
  fetchTimeoutMs: 120_000,
  /** A missing block may still be on its way from whoever puts it. Repair fetches it only after this. */
  settleMs: 2_000,
  /** Between two rounds of comparing, with whatever member. */
  compareIntervalMs: 250,
  /** A member that has not seen our latest changes is compared with at least this often. */
  compareChangedMs: 1_000,
  /**
   * Every member that shares slots with us is compared with at least this often if it differs. One that
   * agreed is among many compared with less often (`turns.ts`).
   */
  compareIdleMs: 5_000,
  /** A comparison without an answer is given up after this. */
  compareTimeoutMs: 5_000,
  /** A block that could not be fetched is tried again after this, then after twice this, and so on, … */
  retryMs: 1_000,
  /** … but at least this often. */
  retryMaxMs: 30_000,
  /**
   * How long a spare copy is kept. A member that was away is likely to go away again, and each time a spare
   * copy saves a repair (Carbonite, NSDI 2006, keeps them for ever). A year, counted from the start of this
   * process.
   */
  releaseAfterMs: 31_536_000_000,
  /** How long a spare copy is kept where room is short. A guess: four repair delays. */
  releaseShortMs: 60_000,
  /** Between attempts to let copies go, of `releaseKeys` at most: the budget of deleting. A guess. */
  releaseIntervalMs: 1_000,
  /** An attempt without enough promises ends after this. Other members may have to read all copies first. */
  releaseTimeoutMs: 20_000,
  /** After a copy was not promised, its slot is left alone for this long. */
  releaseRetryMs: 30_000,
  /** Between audits. Each takes the next of the members that share slots with us: see `rounds.ts`. */
  auditIntervalMs: 300_000,
  /**
   * How long an unclaimed block is kept, so that a mistaken `rm` can be undone. Counted from when this
   * process first saw that the block is unclaimed.
   */
  collectGraceMs: 600_000,
  /** An upload that nobody has continued for this long is over, and its claims end. A guess. */
  uploadIdleMs: 86_400_000,
  /** The same while the node that took it is full, so that a put that was too large makes room for others. */
  uploadIdleFullMs: 3_600_000,
  /** Between looks for unclaimed blocks, and between rounds that ask holders about them. A guess. */
  collectIntervalMs: 2_000,
  /** Between such rounds while a person waits. Four questions a round stay below `questionsPerSecond`. */
  collectHurryMs: 250,
  /** A round without all answers ends after this. */
  collectTimeoutMs: 10_000,
  /** Holders are told again of collected blocks after this, then twice this …, until the holders change. */
  collectedTellMs: 3_600_000,
  /**
   * How long ended claims are remembered: as long as an absent member is (`forgetMs`), and a day more for
   * messages that were on their way.
   */
  keepEndedMs: 8 * 24 * 3_600_000
}

export type DataConfig = Readonly<typeof DATA_DEFAULTS>

export const DEFAULTS = {
  ...DATA_DEFAULTS,

  /** Copies of every block. Three survive two losses inside one repair window. */
  replicas: 3,
  /** A block that lacks one copy waits this long, so that a restart causes no copying. */
  repairDelayMs: 15_000,

  /** Between probes of one random member (SWIM's protocol period; memberlist's LAN value). */
  probeIntervalMs: 1_000,
  /** How long a direct ack may take before others are asked to probe. Above the p99 between sites. */
  probeTimeoutMs: 400,
  /** Members that are asked to probe for us (SWIM's k; §3.1 shows that 3 suffice). */
  indirectProbes: 3,
  /** A member that is slow itself probes up to this many times less often (Lifeguard §4.1: S = 8). */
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
  /** Fresh rumours are also sent on their own, this often, … (memberlist: 200 ms) */
  newsIntervalMs: 250,
  /** … to this many random members (memberlist: 3). */
  newsPeers: 3,

  /**
   * Between exchanges of differing tables that a member starts: `exchangeIntervalMs * max(1,
   * log10(members))`. A guess: at 10,000 members, where there is always some difference, 3 kB in 4 s.
   */
  exchangeIntervalMs: 1_000,
  /** Between attempts to reach a random dead member, so that a healed partition rejoins. A guess. */
  retryDeadMs: 5_000,
  /** A dead member is forgotten after this. If it comes back, it is a new one. */
  forgetMs: 7 * 24 * 3_600_000,
  /** If a timer fires later than this, this node was stalled, and the silence of others proves nothing. */
  gapMs: 1_000,

  /** Before a joiner dials an address again; doubles up to `joinRetryMaxMs`. */
  joinRetryMs: 1_000,
  joinRetryMaxMs: 60_000,
  /**
   * A member that misses another for this long asks for it on the local network, since its address may have
   * changed, and repeats that this often. Longer than all machines need to restart after a power cut. A
   * guess.
   */
  lookAfterMs: 60_000,
  /** Between two writes of the members' addresses to disk. */
  keepIntervalMs: 30_000
}

export type Config = Readonly<typeof DEFAULTS>

function must(holds: boolean, what: string): void {
  if (!holds) throw new RangeError(what)
}

/** Adds the defaults. @throws RangeError for a combination that cannot work */
export function configure(overrides: Partial<Config> = {}): Config {
  const config = { ...DEFAULTS, ...overrides }
  for (const [name, value] of Object.entries(config)) {
    must(Number.isFinite(value) && value >= 0, `${name} must be a number that is not negative`)
  }
  const { replicas, joinRetryMs } = config
  must(Number.isInteger(replicas) && replicas >= 1 && replicas <= 32, 'replicas: 1 … 32')
  must(config.probeTimeoutMs > 0, 'probeTimeoutMs must be positive')
  must(
    config.probeTimeoutMs * 2 < config.probeIntervalMs,
    'probeTimeoutMs must be below half of probeIntervalMs: asking others takes as long again'
  )
  must(
    config.suspicionMinMs >= 2 * config.probeIntervalMs,
    'suspicionMinMs must leave two probe intervals to refute'
  )
  must(config.suspicionMaxFactor >= 1, 'suspicionMaxFactor must be at least 1')
  must(config.healthFactorMax >= 1, 'healthFactorMax must be at least 1')
  must(config.newsIntervalMs > 0 && config.exchangeIntervalMs > 0, 'intervals must be positive')
  must(config.retryDeadMs > 0 && config.keepIntervalMs > 0, 'intervals must be positive')
  must(config.gapMs >= config.probeTimeoutMs, 'gapMs must not be below probeTimeoutMs')
  must(joinRetryMs > 0 && joinRetryMs <= config.joinRetryMaxMs, 'joinRetryMs … joinRetryMaxMs')
  must(config.lookAfterMs > 0, 'lookAfterMs must be positive')
  must(config.forgetMs > config.repairDelayMs, 'forgetMs must be above repairDelayMs')
  must(config.keepEndedMs > config.forgetMs, 'keepEndedMs must be above forgetMs')
  return Object.freeze(config)
}
