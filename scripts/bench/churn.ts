/**
 * Repair traffic under churn in the simulator, compared with an oracle that knows which nodes will return
 * (Chun et al., NSDI 2006). Replays four years of eighty servers (servers.csv), or with --drawn a trace drawn
 * from PlanetLab's statistics. --speed compresses the trace, but not failure detection or the repair delay.
 *
 * Run: npm run bench -- churn [--nodes 12] [--speed 1000] [--seed 1] [--wait 7] [--short] [--drawn]
 */
import { readFileSync } from 'node:fs'
import { DEFAULTS } from '@cairn/core'
import { drawChurn, hasten, playChurn } from '@cairn/simulator'
import { flagsOf } from './flags.ts'

const { nodes, speed, seed, wait, short, drawn, days } = flagsOf({
  nodes: 12,
  speed: 1_000,
  seed: 1,
  /** The repair delay, in minutes. */
  wait: 7,
  /** Trim surplus replicas early, as nodes with little free space do. */
  short: false,
  drawn: false,
  days: 365
})
const churn = { nodes, speed, seed, ...(drawn && { days }) }
const DAY_MS = 86_400_000

const trimAfterMs = short ? DEFAULTS.trimShortMs : DEFAULTS.trimAfterMs
const record = new URL('servers.csv', import.meta.url)
const steps = drawn ? drawChurn(churn) : hasten(readFileSync(record, 'utf8'), churn)
const { outcome, blocks, put, foreseen } = playChurn(steps, churn, {
  trimAfterMs,
  repairDelayMs: wait * 60_000
})
const { oracle, keeping } = foreseen
const times = (type: string): number => steps.filter((step) => step.type === type).length
const broken = outcome.broken === undefined ? '' : `; BROKEN: ${outcome.broken}`
console.log(
  `${nodes} nodes, ${((outcome.atMs * speed) / DAY_MS).toFixed(0)} days: ${times('crash')} outages, ` +
    `${times('replace-disk')} disks lost; of ${blocks} blocks with ${put / blocks} replicas, ` +
    `${outcome.lost} were lost${broken}`
)
const { repaired } = outcome
const ratio = (others: number): string => ((put + repaired) / (put + others)).toFixed(2)
console.log(`copies: ${put} written, ${repaired} made by repair`)
console.log(
  `an oracle that knows which nodes return makes ${oracle}: ratio ${ratio(oracle)}, writes included`
)
console.log(`Carbonite with instant failure detection makes ${keeping}: ratio ${ratio(keeping)}`)
