import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope } from './support/scope.ts'

const token = suite('token and origin')

token('a token is printed once, listed with its rights, and removed', async () => {
  await inScope(async ({ cairn, folder, node }) => {
    const rights = ['--may', 'read,add:c,name:a,b', '--may', ' put']
    const made = await cairn('token', 'add', ...rights, '--expires', '7d', '--label', 'Fotos für Oma')
    assert.is(made.exit, 0, made.stderr)
    const text = made.stdout.trim()
    assert.match(text, /^cairn_[\w-]{43}$/)
    assert.match(made.stderr, 'on every node')
    assert.match((await cairn('token', 'ls')).stdout, /a,b, put +all nodes +until 2.* - +Fotos für Oma$/m)
    assert.equal((await node.credentials.authenticate(text))?.may, ['read', 'add:c', 'name:a,b', 'put'])
    const local = await cairn('token', 'add', '--may', 'read', '--local')
    assert.match(local.stderr, new RegExp(`on ${node.name} only`))
    const kept = await readFile(join(folder, 'home', 'access.json'), 'utf8')
    assert.not.match(kept, local.stdout.trim().slice(6), 'only its hash is kept')

    const { stdout } = await cairn('token', 'ls')
    assert.match(stdout, /until 2.* UTC +2.* UTC +Fotos.*\n.*read +this node +until removed +-/)
    const [id = ''] = /^[0-9a-f]{8}\b/m.exec(stdout) ?? []
    assert.is((await cairn('token', 'rm', id)).exit, 0)
    assert.is(await node.credentials.authenticate(text), undefined)
    assert.match((await cairn('token', 'rm', local.stdout.trim())).stdout, /^[0-9a-f]{8}$/m)
    assert.equal(node.access.tokens.list(), [])
    assert.match((await cairn('token', 'add', '--may', 'read', '--label', 'a\nb')).stderr, 'on one line')
    assert.is((await cairn('token', 'rm', id)).exit, 4)
    const wrong = await cairn('token', 'add', '--may', 'write')
    assert.is(wrong.exit, 2)
    assert.match(wrong.stderr, /"write" is not a token scope.*\n.*name:NAME/)
  })
})

token('an origin is normalised to the form that browsers send', async () => {
  await inScope(async ({ cairn, node }) => {
    assert.is((await cairn('origin', 'add', 'https://App.example/path')).stdout, 'https://app.example\n')
    assert.ok(node.access.origins.has('https://app.example'))
    assert.is((await cairn('origin', 'ls')).stdout, 'https://app.example\n')
    assert.is((await cairn('origin', 'rm', 'https://app.example/')).exit, 0)
    assert.equal(node.access.origins.list(), [])
    for (const wrong of ['app.example', '*', 'localhost:5173'])
      assert.is((await cairn('origin', 'add', wrong)).exit, 2, wrong)
  })
})

token.run()
