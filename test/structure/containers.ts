/** Container files, which no test can run: the flags that their networks depend on. */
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

containers('every DNS name of the Service is an S3 domain, so that none is read as a bucket', () => {
  const chart = read('helm/cairn/templates/statefulset.yaml')
  const labels = ['{{ $name }}', '{{ .Release.Namespace }}', 'svc', '{{ .Values.clusterDomain }}']
  for (let count = 1; count <= labels.length; count++)
    assert.ok(chart.includes(`- --s3-domain=${labels.slice(0, count).join('.')}\n`), `${count} labels`)
})

containers.run()
