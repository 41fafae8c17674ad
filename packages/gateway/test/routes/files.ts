import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Lone, loneNode } from '../support/lone.ts'
import { serveNode } from '../support/splitting.ts'

const files = suite('POST /v1/files')

interface Kept {
  files: { name?: string; cid: string; size: number }[]
}

async function during(
  work: (post: (body: BodyInit, path?: string) => Promise<Response>, node: Lone) => Promise<void>
) {
  const node = loneNode()
  const serving = await serveNode(node, { onStop: () => {} })
  const headers = { authorization: `Bearer ${node.token}`, connection: 'close' }
  try {
    await work(
      (body, path = '') => fetch(`${serving.url}/v1/files${path}`, { method: 'POST', body, headers }),
      node
    )
  } finally {
    await serving.close()
  }
}

async function textOf(node: Lone, cid: string): Promise<string> {
  const pin = (await node.pins()).find(({ root }) => root.toString() === cid)
  assert.ok(pin !== undefined, 'it is pinned')
  const parts: Uint8Array[] = []
  for await (const part of node.files.get(pin.root)) parts.push(part)
  return Buffer.concat(parts).toString()
}

files('a raw body is stored as one file, and a form as all its files', async () => {
  await during(async (post, node) => {
    const one = (await (await post('hello', '?name=greeting')).json()) as Kept
    assert.equal(
      one.files.map(({ name, size }) => [name, size]),
      [['greeting', 5]]
    )
    assert.is(await textOf(node, one.files[0]?.cid ?? ''), 'hello')

    const form = new FormData()
    const large = 'x'.repeat(3_000_000)
    form.append('a', new Blob(['one']), 'a.txt')
    form.append('note', 'no file')
    form.append('b', new Blob([large]), 'b/ź.txt')
    const two = (await (await post(form)).json()) as Kept
    assert.equal(
      two.files.map(({ name, size }) => [name, size]),
      [
        ['a.txt', 3],
        ['b/ź.txt', large.length]
      ]
    )
    assert.is(await textOf(node, two.files[1]?.cid ?? ''), large)
  })
})

files('a truncated or empty form stores nothing and gets an error', async () => {
  await during(async (post, node) => {
    const start = '--x\r\ncontent-disposition: form-data; name="a"; filename="a"\r\n\r\nhal'
    const torn = await post(new Blob([start], { type: 'multipart/form-data; boundary=x' }))
    assert.equal(
      [torn.status, ((await torn.json()) as { error: { code: string } }).error.code],
      [400, 'BAD_REQUEST']
    )
    assert.is((await post(new FormData())).status, 400)
    assert.equal(await node.pins(), [])
  })
})

files('a failed pin reports how many files were stored, and a retry stores each once', async () => {
  await during(async (post, node) => {
    const { pin } = node
    node.pin = async (cid, requested) => {
      if (requested?.name !== 'b') return await pin(cid, requested)
      throw new CairnError('TOO_FEW_REPLICAS', 'two voters are away', { hint: 'wait' })
    }
    const form = new FormData()
    for (const name of ['a', 'b', 'c']) form.append(name, new Blob([name]), name)
    const failed = await post(form)
    const { error } = (await failed.json()) as {
      error: { code: string; message: string; hint?: string }
    }
    assert.equal([error.code, error.hint], ['TOO_FEW_REPLICAS', 'wait'])
    assert.is(error.message, 'two voters are away; files pinned: 1 of 3')
    const names = async () => (await node.pins()).map(({ name }) => name)
    assert.equal(await names(), ['a'])
    node.pin = pin
    assert.is((await post(form)).status, 200)
    assert.equal(await names(), ['a', 'b', 'c'])
  })
})

files.run()
