// beside others
/** The table in `random/coverage.ts`, against the CLI, the S3 operations and the plans that seeds draw. */
import { S3_OPERATIONS } from '@cairn/gateway'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { buildProgram } from '../../packages/cli/test/support/internals.ts'
import { COMMANDS } from '../administration/coverage.ts'
import { DRAWN, NEUTRAL, NOT_DRAWN } from './random/coverage.ts'
import { MUTANTS } from './random/mutants.ts'
import { drawPlan } from './random/plan.ts'
import { type Trait, traitsOf } from './random/traits.ts'

const SEEDS = 1_000
/** So a campaign of some hundred seeds is likely to play each. */
const PLANS_MIN = 5

const program = await buildProgram({ streams: process, exit: 0 }, [])

/** @param path such as `backup rm`, or empty for the global flags */
function flagsOf(path: string): string[] {
  const words = path.split(' ').filter(Boolean)
  const { options } = words.reduce(
    (parent, word) => parent.commands.find((one) => one.name() === word)!,
    program
  )
  return options.map(({ long }) => [...words, long].join(' '))
}

const plans = Array.from({ length: SEEDS }, (_, i) => traitsOf(drawPlan(i + 1)))

function isRare(needs: readonly Trait[]): boolean {
  return plans.filter((traits) => needs.every((trait) => traits.has(trait))).length < PLANS_MIN
}

const drawn = suite('drawn commands')

drawn('every command, flag of a drawn command and S3 write is classified once', () => {
  const commands = COMMANDS.map((command) => command.replace(/^command /, ''))
  const all = [
    ...commands,
    ...['', ...commands.filter((command) => command in DRAWN)].flatMap(flagsOf),
    ...S3_OPERATIONS.flatMap(({ name, route }) => (/^(GET|HEAD)\b/.test(route) ? [] : name))
  ]
  const classified = [...Object.keys(DRAWN), ...Object.values(NOT_DRAWN).flat(), ...NEUTRAL]
  assert.equal(classified.toSorted(), all.toSorted(), 'classify it in random/coverage.ts')
})

drawn('the plans have what the table and the mutants need', () => {
  const needs = [
    ...Object.values(DRAWN).map((trait) => [trait]),
    ...Object.values(MUTANTS).map(({ needs }) => needs)
  ]
  assert.equal(needs.filter(isRare), [])
})

drawn('the plans have sleepers and full disks in private networks and among friends', () => {
  const traits: Trait[] = [
    'no sleepers',
    'reboot',
    'take-turn',
    'oversleep',
    'forget-sleeper',
    'lose-store',
    'await-space'
  ]
  const needs = traits.flatMap((trait): Trait[][] => [
    ['private', trait],
    ['friends', trait]
  ])
  assert.equal(needs.filter(isRare), [])
})

drawn.run()
