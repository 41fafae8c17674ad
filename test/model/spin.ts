/**
 * Exhaustive checks of the Promela models beside this file: the invariants hold, the interesting states are
 * reached, and planted bugs are found. Needs spin and gcc. A release and `CAIRN_MODELS=all` check every
 * instance; other runs check one of each model.
 */
// limit: 600 s
// release only
// beside others
// campaign
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleOf } from '../support/campaign.ts'

const ALL = process.env.CAIRN_MODELS === 'all' || sampleOf(false, true)
const MEMORY_MB_MAX = 4_000
const MISSING = ['spin', 'gcc'].find((program) => spawnSync(program, ['--version']).error !== undefined)

/** Each instance is a model with its defines, and must reach these states. */
const SMALL: Record<string, string[]> = {
  ref: ['superseded_commit', 'nested_settlement', 'final_settlement'],
  'recovery ROLLBACK RECOVERY': ['fork', 'no_floor', 'vote_below_floor', 'vote_after_catch_up'],
  directory: ['refusal', 'restarted_lookup', 'creation_in_transition', 'found_after_handover'],
  log: [
    ...['minority_entry_folded', 'minority_entry_dropped', 'closed_without_leader', 'closed_after_restore'],
    ...['append_during_checkpoint', 'closing_overtaken', 'checkpoint_after_closing', 'opening_superseded'],
    'pipelined_append'
  ],
  dedup: ['replay_answered', 'replay_after_eviction', 'restamp'],
  collector: ['claimed_once', 'upload_overtaken', 'late_commit', 'late_tombstone', 'all_collected']
}
const LARGE: Record<string, string[]> = {
  'ref NODES=4 CREATED': ['reconfiguration', 'joint_quorum', 'read_finishes', 'superseded_commit'],
  'ref SIZE=5 RECORDS=3': ['superseded_commit', 'final_settlement'],
  'collector RECORDS=4': ['claimed_once', 'upload_overtaken', 'all_collected'],
  'log MEMBERS=2': ['closed_after_restore'],
  'log MEMBERS=5 QUORUM=3 WRITES=2': ['minority_entry_dropped', 'closed_after_restore'],
  'ref RECORDS=5': ['nested_settlement'],
  'ref NODES=4': ['reconfiguration', 'joint_quorum', 'nested_settlement'],
  'ref SIZE=5 CREATED': ['superseded_commit', 'final_settlement'],
  'recovery RECOVERY RECORDS=4': ['fork', 'returning_majority'],
  'recovery RECOVERY SIZE=5': ['fork'],
  'recovery ROLLBACK SIZE=5 REDUCED': ['no_floor', 'vote_below_floor', 'vote_after_catch_up']
}

/** Each planted bug, with the invariants that it may violate first. */
const BUGS: Record<string, RegExp> = {
  'directory FAULT_A': /existence|agreement/,
  'dedup FAULT_B': /at_most_once|refusal_is_final|honest_reply/,
  'log READS_BEFORE_FINAL': /durability|real_time_order/,
  'ref REPORTS_AT_MAJORITY': /durability/,
  'recovery ROLLBACK BEHIND_VOTER_READS': /real_time_order/,
  'collector IGNORES_HORIZON': /nothing_retained_is_collected/
}
const MORE_BUGS: Record<string, RegExp> = {
  'ref FORGETS_VOTE': /agreement|chain/,
  'ref CONFIRMS_WITHOUT_SYNC': /durability/,
  'ref SETTLES_UNCONTESTED CREATED': /durability/,
  'ref HIDES_BASE RECORDS=6 CREATED': /durability/,
  'ref READS_OLD_CONFIGURATION NODES=4 CREATED': /real_time_order/,
  'recovery ROLLBACK SKIPS_CATCH_UP': /agreement|real_time_order/,
  'recovery ROLLBACK COPIES_TOO_FEW': /agreement|real_time_order/,
  'recovery ROLLBACK IGNORES_OFFLINE_PROPOSER': /agreement/,
  'recovery RECOVERY RECORDS=4 IGNORES_RECOVERY_POINT': /fork_detection/,
  'recovery RECOVERY RECORDS=4 RECOVERS_FROM_RIVAL': /fork_detection/,
  'directory KEEPS_OLD_ANSWERS': /existence|agreement/,
  'directory UNFENCED_ADOPTION': /existence|agreement/,
  'directory SKIPS_ADOPTION': /existence|agreement/,
  'log SEALS_TOO_FEW': /durability|real_time_order/,
  'log ACKNOWLEDGES_ACROSS_GAP': /durability/,
  'log REFUSES_BEFORE_COMMIT': /durability|real_time_order/,
  'log RESTART_UNSEALS': /durability|real_time_order/,
  'log MARKS_LATER_ENTRIES': /durability/,
  'log APPENDS_WHEN_SEALED': /durability|real_time_order/,
  'log TRUSTS_RESTORED_REPLICA': /durability/,
  'log READS_WITHOUT_QUORUM': /real_time_order/,
  'dedup FORGETS_REFUSALS': /refusal_is_final|honest_reply/,
  'dedup RESTAMPS_IN_DOUBT': /at_most_once|refusal_is_final|honest_reply/,
  'collector TOMBSTONES_AT_RECORD': /nothing_retained_is_collected/,
  'collector LOWERS_HORIZON RECORDS=4': /nothing_retained_is_collected/,
  'collector TRUSTS_STALE_INDEX': /nothing_retained_is_collected|everything_else_is_collected/,
  'collector RELEASES_ABOVE_HORIZON': /everything_else_is_collected/
}

/** Generates, compiles and runs the verifier, and returns its output. Optimizing pays only for long runs. */
function search(instance: string, optimization: '-O0' | '-O2'): string {
  const [model, ...defines] = instance.split(' ')
  const cwd = mkdtempSync(join(tmpdir(), 'cairn-model-'))
  const run = (program: string, ...args: string[]) => execFileSync(program, args, { cwd, encoding: 'utf8' })
  try {
    run('spin', ...defines.map((name) => `-D${name}`), '-a', join(import.meta.dirname, `${model}.pml`))
    run(
      'gcc',
      optimization,
      '-w',
      '-DSAFETY',
      '-DNOREDUCE',
      `-DMEMLIM=${MEMORY_MB_MAX}`,
      '-o',
      'pan',
      'pan.c'
    )
    // -E: a process may stop anywhere, as a crashed node does.
    return spawnSync(join(cwd, 'pan'), ['-n', '-E'], { cwd, encoding: 'utf8' }).stdout
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

const models = suite('models')

for (const [instance, states] of Object.entries({ ...SMALL, ...(ALL ? LARGE : {}) })) {
  models(`${instance}: the invariants hold in every state`, () => {
    if (MISSING !== undefined) return console.log(`SKIPPED: ${MISSING} is not installed`)
    const output = search(instance, instance in LARGE ? '-O2' : '-O0')
    assert.match(output, 'errors: 0', output)
    assert.not.match(output, /not completed|depth too small|out of memory|MEMLIM/, output)
    for (const state of states) assert.match(output, `reached: ${state}`)
    console.log(`${instance}: ${/(\S+) states, stored/.exec(output)?.[1]} states`)
  })
}

for (const [instance, invariants] of Object.entries({ ...BUGS, ...(ALL ? MORE_BUGS : {}) })) {
  models(`${instance}: the bug is found`, () => {
    if (MISSING !== undefined) return console.log(`SKIPPED: ${MISSING} is not installed`)
    const output = search(instance, '-O0')
    assert.match(/violated: (\w+)/.exec(output)?.[1] ?? 'no violation', invariants, output)
  })
}

models.run()
