/**
 * Traffic of a first backup among friends, per block and by kind: the shipped node, in virtual time
 * (`test/simulation`). Each file compresses to one tiny block, so nearly all bytes are overhead.
 */
import { compile, type Edit } from '../../test/simulation/machine/bundle.ts'
import { formFriendsNetwork } from '../../test/simulation/scenario/network.ts'
import { MINUTE, SECOND, simulate } from '../../test/simulation/scenario/simulate.ts'
import { flagsOf } from './flags.ts'

/** Smaller files would be packed into shared blocks. */
const FILE_BYTES = 65_536
const RANDOM_BYTES = 100
const FILES_PER_FOLDER = 50
/** The network is quiet once all lines together carry less than this in ten seconds. */
const QUIET_BYTES = 50_000

const flags = flagsOf({ files: 2_000, homes: 4, kbit: 20_000, seed: 1, details: false })

/** Inserts `console.tally(kind, bytes)` before a passage. */
const tallyBefore = (file: string, find: string, tally: string): Edit => ({
  file,
  find,
  put: `console.tally(${tally}); ${find}`
})
const FRAMES = 'node/src/channels/frame.ts'
const RPC = 'node/src/net/rpc.ts'
const PROOF_BYTES = 'entries.flatMap(({ proofs }) => proofs).reduce((sum, { length }) => sum + length, 0)'
const BLOCK_BYTES = 'entries.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0)'
const program = await compile([
  tallyBefore(
    'core/src/wire.ts',
    'return encode(',
    `'message ' + message.type, encode(messageCodec, message).length`
  ),
  tallyBefore(
    FRAMES,
    'return framed',
    `'frame ' + (value.frame ?? value.type), framed.length + (value.size ?? 0)`
  ),
  tallyBefore(FRAMES, 'const isPlain', `'claims ' + type, ${PROOF_BYTES}`),
  tallyBefore(FRAMES, 'const head =', `'payload ' + type, ${BLOCK_BYTES}`),
  tallyBefore(FRAMES, 'return [header, ...entries', `'claims push', ${PROOF_BYTES}`),
  tallyBefore(FRAMES, 'const forward =', `'claims push', packed.length`),
  tallyBefore(FRAMES, 'const sent =', `'payload push', forward ? 0 : ${BLOCK_BYTES}`),
  tallyBefore(
    RPC,
    'await abortAfter(SEND_MS, stream, frames.write(answer))',
    `'rpc ' + subject, message.length + answer.length`
  )
])

/** The first pattern that matches a tallied kind names its row. */
const ROWS = [
  [/^payload push/, 'blocks of the put'],
  [/^claims push/, 'signed claims of the put'],
  [/^frame (push|forward|packed|answer)/, 'keys and receipts of the put'],
  [/^\w+ (blocks|pull|urgent-pull|want|small-want|ask)$/, 'repair and reads'],
  [
    /^message (compare|agree|groups|parts|marks|slots|list|range-listing|offer|settled|more-claims)/,
    'anti-entropy'
  ],
  [/^/, 'other messages']
] as const

const tallies = new Map<string, number>()
const sum = (numbers: readonly number[]) => numbers.reduce((all, one) => all + one, 0)
const add = (sums: Map<string, number>, key: string, bytes: number) =>
  sums.set(key, (sums.get(key) ?? 0) + bytes)
const tally = (kind: string, bytes: number) => add(tallies, kind, bytes)

await simulate(
  flags.seed,
  async (sim) => {
    const line = { bitsPerSecond: flags.kbit * 1_000, latencyMs: 10 }
    const homes = Array.from({ length: flags.homes }, (_, i) => sim.host(`home${i + 1}`, { line }))
    await formFriendsNetwork(
      sim,
      homes.map((home) => [home, '--capacity 20GB'])
    )
    const owner = homes[0]!
    const files = Array.from({ length: flags.files }, (_, i) => [
      `${Math.floor(i / FILES_PER_FOLDER)}/${i}`,
      Buffer.concat([sim.random.bytes(RANDOM_BYTES)], FILE_BYTES)
    ])
    owner.writeFiles('/data', Object.fromEntries(files))
    await sim.sleep(10 * SECOND)

    const lineBytes = () => sum(homes.map(({ machine }) => machine.traffic.bytes)) / 2
    const { scheduler } = sim.world
    const start = { bytes: lineBytes(), ms: scheduler.nowMs }
    tallies.clear()
    await owner.cairn('backup /data --name data --encrypt')
    const savedMs = scheduler.nowMs
    for (let before = 0; lineBytes() - before > QUIET_BYTES && scheduler.nowMs < savedMs + 30 * MINUTE;) {
      before = lineBytes()
      await sim.sleep(10 * SECOND)
    }

    const rows = new Map<string, number>(flags.details ? [] : ROWS.map(([, row]) => [row, 0]))
    for (const [kind, bytes] of tallies)
      add(rows, flags.details ? kind : ROWS.find(([pattern]) => pattern.test(kind))![1], bytes)
    const allBytes = lineBytes() - start.bytes
    rows.set('framing of the connections', allBytes - sum([...tallies.values()]))
    rows.set('all', allBytes)
    console.log('| sent by all nodes | bytes per file |\n| --- | ---: |')
    for (const [row, bytes] of rows) console.log(`| ${row} | ${Math.round(bytes / flags.files)} |`)
    const seconds = (ms: number) => Math.round((ms - start.ms) / SECOND)
    console.log(`\nSaved after ${seconds(savedMs)} s, and quiet after ${seconds(scheduler.nowMs)} s.`)
  },
  (globals) => program({ ...globals, console: Object.assign(globals.console as object, { tally }) })
)
