/** A real node's metrics, the alert rules and the dashboard, checked against each other and by promtool. */
// limit: 180 s
// beside others
import { spawnSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CreateBucketCommand, PutObjectCommand } from '@aws-sdk/client-s3'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT, textOf } from '../structure/tree.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, READY_MS, withNodes } from '../support/nodes.ts'
import { s3ClientOf, WITH_S3 } from '../support/s3.ts'

const RULES = textOf('docs/operate/alerts.yml')
const { panels } = JSON.parse(textOf('docs/operate/grafana.json')) as {
  panels: { targets: { expr: string }[] }[]
}
const QUERIES = panels.flatMap(({ targets }) => targets.map(({ expr }) => expr))

function promtool(args: readonly string[], input = ''): void {
  const { error, status, stdout, stderr } = spawnSync('promtool', args, {
    cwd: ROOT,
    input,
    encoding: 'utf8'
  })
  if (error !== undefined) console.log('SKIPPED: there is no promtool')
  else assert.is(status, 0, stdout + stderr)
}

const monitoring = suite('monitoring')

monitoring('every alert rule is valid, and fires when its test says so', () => {
  const tests = 'test/fixtures/alerts-test.yml'
  for (const [, name] of RULES.matchAll(/- alert: (\w+)/g))
    assert.match(textOf(tests), `alertname: ${name}\n`)
  promtool(['check', 'rules', '--lint-fatal', 'docs/operate/alerts.yml'])
  promtool(['test', 'rules', tests])
})

monitoring(
  'a node reports buckets, backups, its certificate and latency, and all that rules and dashboard use',
  withNodes(async (world) => {
    const started = await world.start('n1', { flags: [...WITH_S3, '--tls', '--replicas', '1'] })
    // On its own machine a node also answers without TLS.
    const plain = (url: unknown) => `http://127.0.0.1:${new URL(`${url}`).port}`
    const node = { ...started, url: plain(started.url) }
    const client = clientOf([node])
    const run = async (...args: string[]) => {
      const { exit, stderr } = await cairn([...args, '--home', node.home])
      assert.is(exit, 0, stderr)
    }
    const [good, gone] = [join(world.folder, 'good'), join(world.folder, 'gone')]
    for (const folder of [good, gone]) await mkdir(folder)
    await writeFile(join(good, 'a'), 'a')
    await run('backup', 'run', good, '--name', 'good')
    await run('backup', 'schedule', gone, '--name', 'gone', '--every', '1s')
    await rm(gone, { recursive: true })

    const key = await client.admin.s3Keys.add()
    const s3Event = await eventually('S3 runs', READY_MS, () => node.events.find((one) => one.event === 's3'))
    const s3 = await s3ClientOf({ ...node, events: [{ event: 's3', url: plain(s3Event.url) }] }, key)
    await s3.send(new CreateBucketCommand({ Bucket: 'photos' }))
    await s3.send(new PutObjectCommand({ Bucket: 'photos', Key: 'a', Body: 'abcde' }))
    s3.destroy()
    await run('s3', 'quota', 'photos', '--size', '1MB', '--objects', '9')
    await client.mirrors.add('good')

    const certFile = join(node.home, 'tls', 'cert.pem')
    const expiry = Date.parse(new X509Certificate(await readFile(certFile)).validTo) / 1_000
    const used = new Set([RULES, ...QUERIES].flatMap((text) => text.match(/\bcairn_\w+/g) ?? []))
    const scrapeUntil = (lines: readonly string[]) =>
      eventually('the metrics have these lines', READY_MS, async (report) => {
        const headers = { authorization: `Bearer ${node.token}` }
        const text = await (await fetch(`${node.url}/metrics`, { headers })).text()
        const missing = lines.filter((line) => !new RegExp(`^${line}`, 'm').test(text))
        report(missing.join('\n'))
        return missing.length === 0 ? text : undefined
      })
    const text = await scrapeUntil([
      ...[...used, 'cairn_event_loop_delay_seconds'].map((name) => `${name}[{ ]`),
      'cairn_bucket_bytes{bucket="photos"} 5$',
      'cairn_bucket_quota_objects{bucket="photos"} 9$',
      'cairn_backup_age_seconds{.*name="good"} \\d{1,3}\\b',
      'cairn_backup_consecutive_failures{name="gone"} [1-9]',
      `cairn_tls_certificate_expiry_time_seconds ${expiry}$`,
      'cairn_s3_request_duration_seconds_count{operation="PutObject"} 1$',
      'cairn_api_request_duration_seconds_count{route="add-s3-key"} 1$'
    ])
    promtool(['check', 'metrics'], text)

    const dashboard = join(world.folder, 'dashboard.json')
    const rules = QUERIES.map((expr, i) => ({ record: `query${i}`, expr }))
    await writeFile(dashboard, JSON.stringify({ groups: [{ name: 'dashboard', rules }] }))
    promtool(['check', 'rules', dashboard])

    await writeFile(join(node.home, 'backups', 'damaged.schedule'), '{')
    await scrapeUntil(['cairn_backup_schedules_unreadable 1$'])
  })
)

monitoring.run()
