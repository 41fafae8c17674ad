/** A guarantee of docs/consistency.md that a run has broken, and the harm that this does to a user. */

/** The worst first. A crash or hang is `other`, and so is a check that fails for several kinds of harm. */
export const SEVERITIES = ['loss', 'untrue status', 'blocked name', 'leak', 'other'] as const

export type Severity = (typeof SEVERITIES)[number]

const SEVERITY_BY_GUARANTEE = {
  'retained data stays': 'loss',
  durable: 'loss',
  'listings are complete': 'loss',
  'reads are linearizable': 'loss',
  'a write fails a condition': 'loss',
  'a write endangers only itself': 'loss',
  'no advice discards acknowledged writes': 'loss',
  'storing again heals': 'loss',
  "the user's files stay": 'loss',
  'a replacement is as well copied': 'loss',
  'HEALTHY is earned': 'untrue status',
  'LOST means a loss': 'untrue status',
  'copies are counted': 'untrue status',
  'all agree on who sleeps': 'untrue status',
  'sleeping data is not lost': 'untrue status',
  'the owner and a server suffice': 'blocked name',
  'repair never wedges a network': 'blocked name',
  'a sound network is available': 'blocked name',
  'only a write fails a condition': 'blocked name',
  'fail closed': 'blocked name',
  'deleted data is freed': 'leak',
  'a node can offer no space': 'leak',
  'a sleeper keeps its place': 'leak',
  'a restore follows its plan': 'other',
  'fsck is clean': 'other',
  'any absence ends well': 'other'
} as const satisfies Record<string, Severity>

type Guarantee = keyof typeof SEVERITY_BY_GUARANTEE

export class Violation extends Error {
  override readonly name = 'Violation'
  readonly guarantee: Guarantee
  readonly severity: Severity

  constructor(guarantee: Guarantee, evidence: string) {
    super(`${guarantee}: ${evidence}`)
    this.guarantee = guarantee
    this.severity = SEVERITY_BY_GUARANTEE[guarantee]
  }
}

/** One line for each severity that has failing seeds, the worst first. */
export function linesBySeverity(severityBySeed: ReadonlyMap<number, Severity>): string[] {
  return SEVERITIES.flatMap((severity) => {
    const seeds = [...severityBySeed.keys()].filter((seed) => severityBySeed.get(seed) === severity)
    return seeds.length === 0 ? [] : `${severity}: ${seeds.join(', ')}`
  })
}
