/** Container files, which no test runs with an engine: the flags that their networks depend on. */
// beside others
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT } from './tree.ts'

const read = (path: string): string => readFileSync(join(ROOT, 'container', path), 'utf8')
const containers = suite('containers')

containers('each compose service advertises its name, because its address changes', () => {
  const services = [...read('compose.yaml').matchAll(/^ {2}(\w+):\n((?: {4}.*\n)+)/gm)]
  assert.is(services.length, 3)
  for (const [, name, body = ''] of services) assert.match(body, `--advertise=${name}]`)
})

containers('only the first compose service can create a network, and the recipe waits for it', () => {
  const compose = read('compose.yaml')
  const commands = compose.match(/^ {4}command: .*/gm) ?? []
  assert.equal(
    commands.map((command) => /"--join=\$\{CAIRN_JOIN:-\}"/.test(command)),
    [false, true, true]
  )
  assert.match(compose, 'docker compose up -d --wait one\n')
})

containers('every DNS name of the Service is an S3 domain, so that none is read as a bucket', () => {
  const chart = read('helm/cairn/templates/statefulset.yaml')
  const labels = ['{{ $name }}', '{{ .Release.Namespace }}', 'svc', '{{ .Values.clusterDomain }}']
  for (let count = 1; count <= labels.length; count++)
    assert.ok(chart.includes(`- --s3-domain=${labels.slice(0, count).join('.')}\n`), `${count} labels`)
})

containers.run()
