// beside others
/**
 * Timeouts, retries and cache ages use a monotonic clock. The wall clock jumps when it is corrected, so a
 * retry due in a second could wait for hours. Sources may read it only to stamp an event, or in the files
 * listed here.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { lineAt, read } from './source.ts'
import { filesBelow, none, PACKAGES, textOf } from './tree.ts'

/** Files that need wall time, by reason: `PACKAGE/PATH` below the package's `src`. */
const ALLOWED: Readonly<Record<string, readonly string[]>> = {
  'the length of a suspension, which the monotonic clock may leave out': [
    'node/blocks/attendance.ts',
    'node/fsck/mark-batching.ts'
  ],
  'a comparison with the times that nodes have given to a write': ['client/nodes/nodes.ts'],
  'comparisons with the times of files': ['backup/restore/deletion-plan.ts', 'backup/restore/overwrite.ts'],
  'timestamps that are stored or sent': [
    'blocks/text/zip-date.ts',
    'blocks/trash/batches.ts',
    'blocks/trash/restore.ts',
    'backup/run/dry-run.ts',
    'backup/run/earlier-states.ts',
    'backup/run/run.ts',
    'backup/states/coverage.ts',
    'backup/states/record.ts',
    'backup/restore/latest-state.ts',
    'backup/restore/state-warnings.ts',
    'backup/inspect/diff.ts',
    'backup/schedules/changes.ts',
    'client/names/put-metadata.ts',
    'client/upload/bucket.ts',
    'gateway/routes/files.ts',
    'gateway/routes/restore-version.ts',
    'gateway/s3/access-keys.ts',
    'gateway/web/serve.ts',
    'node/access/access-sync.ts',
    'node/buckets/buckets.ts',
    'node/buckets/committer.ts',
    'node/buckets/first-tree.ts',
    'node/buckets/log-entries.ts',
    'node/buckets/salvage.ts',
    'node/names/ref-updates.ts',
    'node/buckets/settings.ts',
    'node/buckets/trash.ts',
    'node/cairn-node.ts',
    'node/admin/network-settings.ts',
    'node/health/connectivity.ts',
    'node/health/damage-log.ts',
    'node/health/repair-forecasts.ts',
    'node/home/gatekeeper.ts',
    'node/home/genesis.ts',
    'node/home/loss-history.ts',
    'node/names/archive-repair.ts',
    'node/names/archive-waking.ts',
    'node/names/fork-pins.ts',
    'node/claims/release-schedule.ts',
    'node/names/horizon.ts',
    'node/names/pins.ts',
    'node/names/put-ids.ts',
    'node/names/state-pins.ts',
    'node/routes/batches.ts',
    'node/routes/buckets.ts',
    'node/routes/small-writes.ts',
    'node/upload.ts'
  ],
  'times and ages that are shown to people': [
    'cli/commands/backup-list.ts',
    'cli/commands/credential-flags.ts',
    'cli/commands/ls-roots.ts',
    'cli/commands/pin.ts',
    'cli/commands/scrub.ts',
    'cli/commands/status-summary.ts',
    'cli/commands/status.ts',
    'cli/output/log-time.ts',
    'backup/states/states.ts',
    'backup/run/listing.ts',
    'page/backups/backup-card.tsx',
    'page/network/map.tsx',
    'page/network/people.tsx',
    'page/sections/access.tsx',
    'page/sections/backups.tsx',
    'page/state/names.ts',
    'page/state/polling.ts',
    'page/state/summary.ts',
    'page/names/edit.tsx',
    'page/writes/remnants.ts'
  ],
  'expiry dates of tokens, links, locks and certificates': [
    'blocks/encryption/decrypt-tree.ts',
    'cli/commands/first-start.ts',
    'node/names/invites.ts',
    'node/net/private-handshake.ts',
    'cli/local/certificate.ts',
    'cli/local/self-signed.ts',
    'cli/session/local-sign-in.ts',
    'client/upload/link-pin.ts',
    'gateway/routes/credentials.ts',
    'gateway/serve.ts',
    'gateway/web/share-links.ts',
    'node/access/registry.ts',
    'node/home/access.ts'
  ],
  'the plausibility of the wall clock itself': ['backup/run/clock.ts', 'node/health/wall-clock.ts'],
  'schedules and ages that span restarts or sleep': [
    'node/buckets/trash-expiry.ts',
    'node/locks/locks.ts',
    'node/locks/own-locks.ts',
    'node/locks/state.ts',
    'backup/schedules/loop.ts',
    'backup/schedules/plans.ts',
    'backup/schedules/scheduled-run.ts',
    'backup/schedules/scheduler.ts',
    'node/claims/checked-names.ts',
    'node/blocks/pooling.ts',
    'node/fsck/pool-schedule.ts',
    'node/fsck/sweep-schedule.ts',
    'node/sleep/presence-file.ts',
    'node/sleep/publisher.ts',
    'node/sleep/state.ts',
    'node/sleep/uptime.ts',
    'node/names/tree-cache-eviction.ts',
    'store/cache-table.ts',
    'cli/commands/backup-problems.ts',
    'cli/commands/backup.ts',
    'cli/local/alert-monitor.ts',
    'cli/local/schedule-status.ts',
    'node/quota/recounts.ts',
    'gateway/routes/metrics.ts',
    'node/health/lease-watch.ts',
    'node/home/shared-journal.ts',
    'node/home/upload-journal.ts',
    'node/names/lease-renewal.ts',
    'node/names/expiry.ts',
    'client/names/ref-write.ts',
    'store/catalog/catalog.ts',
    'store/disk.ts',
    'store/open.ts'
  ],
  'egress limits per clock hour': [
    'node/blocks/block-server.ts',
    'node/blocks/serving-policy.ts',
    'node/net/relay-server.ts',
    'node/home/egress-limit.ts'
  ],
  'comparison with the clock of another machine or of the file system': [
    'blocks/disk/read-ahead.ts',
    'blocks/disk/read-file.ts',
    'backup/caches/cache-file.ts',
    'backup/run/checks.ts',
    'backup/run/make-way.ts',
    'backup/run/plan.ts',
    'backup/run/prune.ts',
    'backup/run/publish.ts',
    'backup/run/redate.ts',
    'gateway/s3/serve.ts',
    'node/blocks/receipts.ts',
    'node/health/peer-clocks.ts',
    'node/claims/reference-indexes.ts',
    'node/health/clock-skew.ts'
  ]
}

const WALL_CLOCK = /\bDate\s*\.\s*now\b|\bnew\s+Date\s*\(\s*\)/g
/** The start of an event on one line, up to its timestamp: `{ type: 'pin', root, atMs: `. */
const EVENT = /\{\s*type:.*\batMs: $/

function findings(path: string, text: string): string[] {
  const { code } = read(text)
  return [...code.matchAll(WALL_CLOCK)]
    .filter(({ index }) => !EVENT.test(code.slice(0, index)))
    .map(({ index }) => `${path}:${lineAt(code, index)}`)
}

const sources = PACKAGES.flatMap((name) => filesBelow(`packages/${name}/src`, '.ts'))
const allowed = Object.values(ALLOWED).flatMap((files) =>
  files.map((file) => `packages/${file.replace('/', '/src/')}`)
)
const findingsIn = (path: string): string[] => findings(path, textOf(path))

const clock = suite('clock')

clock('reads of the wall clock are found, except in comments and event timestamps', () => {
  assert.equal(findings('x', '// Date.now()\nconst a = Date.now()'), ['x:2'])
  assert.equal(findings('x', 'new Date(0)\nnew Date()'), ['x:2'])
  assert.equal(findings('x', "emit({ type: 'pin', atMs: Date.now() })\nset({ atMs: Date.now() })"), ['x:2'])
})

clock('only the listed files read the wall clock', () => {
  assert.ok(sources.length > 100, 'the sources were not found')
  none(
    sources.filter((path) => !allowed.includes(path)).flatMap(findingsIn),
    'measure with performance.now(): the time of day can be set while the program runs'
  )
})

clock('every listed file still needs its entry', () => {
  none(
    allowed.filter((path) => !sources.includes(path) || findingsIn(path).length === 0),
    'remove it from ALLOWED'
  )
})

clock.run()
