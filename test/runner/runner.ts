// limit: 240 s
// beside others
/**
 * Tests the runner on deliberately broken files (fixtures/). Each must fail for its own reason, so a runner
 * that passes everything cannot pass here.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { batched, choose } from '../../scripts/test/choose.ts'
import { describe, findTests, importsUvu } from '../../scripts/test/find.ts'
import { lastLine, lineOf, report, slowest, sum } from '../../scripts/test/report.ts'
import { type Outcome, runFiles } from '../../scripts/test/run.ts'
import { withSkipsAsFailures } from '../../scripts/test/skips.ts'
import { finished } from '../support/installed.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const fixtures = fileURLToPath(new URL('fixtures', import.meta.url))

/** How long a fixture may run after its last test: generous by default, short for those that never exit. */
const LINGER_MS = 30_000
const STAYS_MS = 1_500
const STAYS = ['leaked-port', 'slow-exit']

async function runBatch(...names: string[]): Promise<Outcome[]> {
  const files = names.map((name) => describe(root, `test/runner/fixtures/${name}.ts`))
  const lingerMs = names.some((name) => STAYS.includes(name)) ? STAYS_MS : LINGER_MS
  const outcomes: Outcome[] = []
  for await (const outcome of runFiles(files, { root, node: process.execPath, lingerMs }))
    outcomes.push(outcome)
  return outcomes
}

const run = async (fixture: string) => (await runBatch(fixture))[0] as Outcome

/** Each broken fixture and the problem that must be reported for it. */
const BROKEN: Record<string, RegExp> = {
  failing: /^1 of 2 tests failed$/m,
  hanging: /not done after 1 s/,
  'empty-loop': /exited with 1/,
  'no-run': /no suite called `.run\(\)`/,
  'no-tests': /ran no test/,
  'before-hook': /1 of 1 tests failed/,
  'after-hook': /1 of 1 tests failed/,
  only: /`\.only` or `\.skip` was left in/,
  'two-runs': /two summaries/,
  'leaked-directory': /left in its TMPDIR: left-/,
  'leaked-process': /left behind process \d+ \(sleep 120\)/,
  'leaked-daemon': /left behind process \d+ \(.*\)/,
  'leaked-nested': /left behind process \d+ \(sleep 121\)/,
  'leaked-port': /something is left open/,
  rejection: /exited with 1/,
  'throws-at-load': /exited with 1/,
  'early-exit': /it ended before its last test/,
  'limit-too-long': /the maximum is 600 s/
}
const GOOD = ['changes-state', 'reads-state', 'good', 'skips', 'slow-exit']
const FORMAT = 'packages/cli/test/output/format.ts'

const runner = suite('runner')

runner('a file in test/ has a core of its own unless it declares otherwise', () => {
  assert.is(describe(root, 'test/network/detection.ts').exclusive, true)
  assert.is(describe(root, 'test/packaging/package.ts').exclusive, false)
  assert.is(describe(root, 'packages/core/test/core.ts').exclusive, false)
})

for (const [fixture, why] of Object.entries(BROKEN)) {
  runner(`${fixture} fails, and its neighbours in a batch pass`, async () => {
    const [before, outcome, after] = await runBatch('changes-state', fixture, 'good')
    assert.equal([before?.problems, after?.problems, after?.passed], [[], [], 2])
    assert.ok(outcome)
    assert.match(outcome.problems.join('\n'), why, report(outcome))
    assert.ok(outcome.failed >= 1)
    assert.match(lineOf(outcome), /^FAIL /)
  })
}

runner('a file that is still working after its last test is given time to exit', async () => {
  assert.equal((await run('slow-exit')).problems, [])
})

runner('the files of a batch share a process, but not their environment', async () => {
  const outcomes = await runBatch('changes-state', 'reads-state')
  assert.equal(sum(outcomes), { passed: 2, failed: 0, skipped: 0 }, outcomes.map(report).join('\n'))
})

runner('a file that adds network interfaces declares its own network', () => {
  const adding = findTests(root).filter(({ path }) =>
    /\b(?:spaces|hub)\(/.test(readFileSync(join(root, path), 'utf8'))
  )
  assert.ok(adding.length > 0)
  assert.equal(
    adding.filter(({ ownNetwork }) => !ownNetwork).map(({ path }) => path),
    []
  )
})

runner('a file that declares its own process is alone in its batch', () => {
  const own = batched(findTests(root)).filter((batch) => batch.some(({ ownProcess }) => ownProcess))
  assert.equal([...new Set(own.map(({ length }) => length))], [1])
})

runner('simulated scenarios share processes only with each other, and pass at any speed', () => {
  const isSimulated = ({ path }: { path: string }) => path.startsWith('test/simulation/')
  const shared = batched(findTests(root)).filter((batch) => batch.length > 1 && batch.some(isSimulated))
  assert.ok(shared.length > 0)
  assert.ok(shared.flat().every((file) => isSimulated(file) && file.untimed))
})

runner('a run names its Node, and CI refuses any but the pinned one', async () => {
  const other = "data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '27.0.0' })"
  const args = [...process.execArgv, '--import', other, 'scripts/test.ts', 'test/base/codec.ts']
  const local = await finished(process.execPath, args, { cwd: root })
  assert.is(local.code, 0, local.stdout)
  assert.match(local.stdout, /^testing on Node \d+\./)
  const strict = await finished(process.execPath, [...args, '--no-skips'], { cwd: root })
  assert.is(strict.code, 2)
  assert.match(strict.stderr, /must use Node 26\..*\nhint: .*libatomic/)
})

runner('the slowest files are listed first, with wall and CPU time', async () => {
  const good = await run('good')
  if (process.platform === 'linux') assert.ok(good.cpuSeconds)
  const outcomes = [1, 5].map((seconds) => ({ ...good, name: `${seconds}.ts`, seconds, cpuSeconds: 2 }))
  assert.match(slowest(outcomes, 7), /5.0 +2.0 +5.ts\n +1.0 +2.0 +1.ts\n +7.0 +4.0 +the whole run$/)
})

runner('a good file passes', async () => {
  const outcome = await run('good')
  assert.equal(outcome.problems, [], report(outcome))
  assert.is(outcome.passed, 2)
  assert.is(outcome.failed, 0)
  assert.match(lineOf(outcome), /^ok .*good\.ts {2}2\/2/)
})

runner('a skipped test is counted separately, with its reason', async () => {
  const outcome = await run('skips')
  assert.equal(outcome.problems, [], report(outcome))
  assert.equal([outcome.passed, outcome.failed, outcome.skipped], [1, 0, ['needs root']])
})

runner('in CI a skip is a failure, unless the kind of machine explains it', async () => {
  const outcome = await run('skips')
  const strict = withSkipsAsFailures(outcome)
  assert.equal([strict.passed, strict.failed, strict.skipped], [1, 1, []])
  assert.equal(strict.problems, ['skipped unexpectedly: needs root'])
  const expected = { ...outcome, skipped: ['these are features of x64'] }
  assert.equal(withSkipsAsFailures(expected), expected)
})

runner('a quick run omits exactly the files that declare a limit', () => {
  const files = findTests(root)
  const [quick, rest] = [choose(files, 'quick'), choose(files, 'rest')]
  assert.is(quick.length + rest.length, files.filter(({ releaseOnly }) => !releaseOnly).length)
  assert.ok(
    rest.some(({ path }) => path === 'test/cluster/memory.ts') && quick.some(({ path }) => path === FORMAT)
  )
  const run = batched(quick)
    .flat()
    .map(({ path }) => path)
  assert.equal(run.sort(), quick.map(({ path }) => path).sort(), 'a batch loses none')
})

runner('a release runs the quick files, those that play a sample, and those that no other run plays', () => {
  const files = findTests(root)
  const sampling = /\bsampleOf\([^)]+,|\bseedsOr\(\w+, /
  const isSampled = (path: string) => {
    const text = readFileSync(join(root, path), 'utf8')
    return /support\/(?:seeds|campaign)\.ts/.test(text) && sampling.test(text)
  }
  assert.equal(
    choose(files, 'release'),
    files.filter(({ path, quick, releaseOnly }) => quick || releaseOnly || isSampled(path))
  )
  assert.not(choose(files, 'all').some(({ path }) => path === 'test/upgrade/refusal.ts'))
})

runner('every fixture is tested', () => {
  const names = readdirSync(fixtures).map((file) => basename(file, '.ts'))
  assert.equal(names.sort(), [...Object.keys(BROKEN), ...GOOD].sort())
})

runner('test discovery skips the fixtures and finds this file', () => {
  const paths = findTests(root).map(({ path }) => path)
  assert.not(paths.some((path) => dirname(path).endsWith('fixtures')))
  assert.ok(paths.includes('test/runner/runner.ts'))
})

runner('only a file that imports uvu itself is a test', () => {
  assert.ok(importsUvu("import { suite } from 'uvu'\n"))
  assert.ok(importsUvu("import {\n  suite\n} from 'uvu'\n"))
  assert.not(importsUvu("import * as assert from 'uvu/assert'\n"))
  assert.not(importsUvu("// import { suite } from 'uvu'\n"))
})

runner('the last line names skipped tests only when there are some', () => {
  const none = { name: '', passed: 2, failed: 1, skipped: [], seconds: 0, problems: [], output: '' }
  assert.is(lastLine(sum([none, none])), '4 passed, 2 failed')
  assert.is(lastLine(sum([none, { ...none, skipped: ['why'] }])), '4 passed, 2 failed, 1 skipped')
})

runner.run()
