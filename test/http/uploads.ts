// beside others
// campaign
/** Seeded uploads by every route: a complete one is stored byte for byte, and any other leaves nothing. */
import { buffer } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { FORM_TYPE, formOf } from '../../packages/gateway/test/support/forms.ts'
import { type Draw, seededDraw, splitAtRandom } from '../../packages/gateway/test/support/pieces.ts'
import { seedsOr } from '../../packages/simulator/test/support/seeds.ts'
import { someBytes } from '../support/data.ts'
import {
  BUCKETS,
  exchange,
  KEY,
  messageOf,
  presigned,
  type RawRequest,
  type Servers,
  signV2,
  withServers
} from './support/servers.ts'

/** Upper bounds of a file's size: inlined, within one socket read, and large enough to need admission. */
const SIZES = [100, 16_000, 60_000, 200_000]

interface Upload extends RawRequest {
  files: Buffer[]
  /** The files that the node has committed for this upload. */
  stored(): Promise<Buffer[]>
}

function drawUploads({ node, urls }: Servers, seed: number, below: Draw): Upload[] {
  const drawFile = () =>
    Buffer.from(someBytes(16 + below(SIZES[below(SIZES.length)] as number), 1 + below(2 ** 30)))
  const bucket = BUCKETS[below(BUCKETS.length)] as string
  const bearer = { authorization: `Bearer ${node.token}` }
  const asForm = { 'content-type': FORM_TYPE }
  const object = (label: string, request: (key: string, body: Buffer) => RawRequest): Upload => {
    const [key, file] = [`${label}-${seed}`, drawFile()]
    const stored = async () => {
      const found = await node.buckets.get(bucket, key)
      return found === undefined ? [] : [await buffer(node.files.get(found.cid))]
    }
    return { ...request(key, file), files: [file], stored }
  }
  /** Removes the pins that it reads, so that the next upload starts without any. */
  const takePins = async () => {
    const pins = (await node.pins()).toSorted((a, b) => Number(a.name) - Number(b.name))
    const files = await Promise.all(pins.map(({ root }) => buffer(node.files.get(root))))
    for (const { root } of pins) await node.unpin(root)
    return files
  }
  const pinned = { method: 'POST', url: `${urls.api}/v1/files`, stored: takePins }
  const [raw, several] = [drawFile(), Array.from({ length: 1 + below(4) }, drawFile)]
  return [
    ...(['api', 'files'] as const).map((server) =>
      object(server, (key, body) => ({
        method: 'PUT',
        url: `${urls[server]}/name/${bucket}/${key}`,
        headers: bearer,
        body
      }))
    ),
    object('s3', (key, body) => ({
      method: 'PUT',
      url: urls.s3 + presigned('PUT', `/${bucket}/${key}`),
      body
    })),
    object('s3-form', (key, file) => {
      const policy = btoa(
        JSON.stringify({ expiration: '2999-01-01T00:00:00Z', conditions: [{ bucket }, { key }] })
      )
      const body = formOf([file], { key, AWSAccessKeyId: KEY.accessKeyId, policy, signature: signV2(policy) })
      return { method: 'POST', url: `${urls.s3}/${bucket}`, headers: asForm, body }
    }),
    { ...pinned, headers: bearer, body: raw, files: [raw] },
    { ...pinned, headers: { ...bearer, ...asForm }, body: formOf(several), files: several }
  ]
}

async function play(servers: Servers, seed: number): Promise<void> {
  const below = seededDraw(seed)
  const cutShort = (bytes: Buffer, least: number) =>
    bytes.subarray(0, -least - below(below(2) === 0 ? 8 : bytes.length - least))
  for (const upload of drawUploads(servers, seed, below)) {
    const { method, url, headers, body, files, stored } = upload
    const what = `${method} ${new URL(url).pathname} of seed ${seed}`
    const message = messageOf(upload, below(2) === 0 ? splitAtRandom(body, below) : undefined)
    await exchange(url, cutShort(message, 1), 0)
    if (headers?.['content-type'] === FORM_TYPE) {
      const unfinished = messageOf({ ...upload, body: cutShort(body, '-\r\n'.length) })
      assert.match(await exchange(url, unfinished), /^HTTP\/1.1 400 /, `${what} without its end`)
    }
    await servers.untilReleased()
    assert.is((await stored()).length, 0, `${what} was incomplete`)
    const response = await exchange(url, message)
    assert.match(response, /^HTTP\/1.1 20[04] /, `${what}: ${response}`)
    const found = await stored()
    assert.ok(
      found.length === files.length && files.every((file, i) => found[i]?.equals(file)),
      `${what} stored other bytes`
    )
  }
}

test('an upload is stored whole or not at all, in whatever pieces it arrives', () =>
  withServers(async (servers) => {
    const [first, last] = seedsOr(12, 300)
    for (let seed = first; seed <= last; seed++) await play(servers, seed)
  }))

test.run()
