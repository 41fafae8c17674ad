/** No way of ending a fork discards acknowledged writes: the commands that it prints read them afterwards. */
// limit: 400 s
// beside others
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf, keyOf } from '@cairn/blocks'
import { createClient } from '@cairn/client'
import { parseForkLabel, resolvingForks } from '@cairn/core'
import { serveNode } from '@cairn/gateway'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inProcess } from '../../packages/cli/test/support/scope.ts'
import { eventually, FAST, type Nodes, openNodes, shellOf } from '../../packages/node/test/support/nodes.ts'
import { scoped } from '../../packages/node/test/support/scope.ts'

const forks = suite('forks')
const DAY_MS = 86_400_000
const OWN_KEY = ['--key', 'mine']
const ONLY_NOW = ['--keep', '0']

/** A user with one encryption key and one signing key, who works through any node. */
function userOf(net: Nodes) {
  const home = join(net.home(0), '..', 'user')
  let folders = 0
  const newPath = () => join(home, `folder-${folders++}`)
  const served = async <T>(i: number, use: (url: string, token: string) => Promise<T>): Promise<T> => {
    const server = await serveNode(net.at(i), { onStop: () => {} })
    return await use(server.url, net.at(i).token).finally(() => server.close())
  }
  const run = (i: number, ...args: string[]) =>
    served(i, (url, token) => inProcess([...args, '--home', home, '--node', url], token))
  const succeed = async (i: number, ...args: string[]) => {
    const result = await run(i, ...args)
    assert.is(result.exit, 0, `cairn ${args.join(' ')}: ${result.stderr}`)
    return result
  }
  return {
    run,
    succeed,
    /** Puts a folder whose files contain their own paths. */
    async put(i: number, name: string, files: readonly string[], ...flags: string[]) {
      const folder = newPath()
      await mkdir(folder, { recursive: true })
      for (const file of files) await writeFile(join(folder, file), contentOf(file))
      await succeed(i, 'put', folder, '--name', name, '--ack', 'one', ...flags)
    },
    putEncryptedObject: (i: number, name: string, key: string) =>
      served(i, async (url, token) => {
        const secret = Buffer.from((await readFile(join(home, 'keys', 'secret'), 'utf8')).trim(), 'hex')
        const client = createClient({ url, token, secrets: [secret], encrypt: true })
        if (key === 'base') await client.bucket(name).create({ encrypt: true })
        await client.bucket(name).put(key, contentOf(key))
      }),
    /** Runs every `cairn get` in a command's output. Returns the files that were restored intact. */
    async readAsPrinted({ stderr }: { stderr: string }): Promise<string[]> {
      const files: string[] = []
      for (const [, cid = ''] of stderr.matchAll(
        /To read it: cairn (?:--key mine )?get (\S+) -o [\w-]+$/gm
      )) {
        const folder = newPath()
        await run(0, 'get', cid, '-o', folder)
        for (const file of await readdir(folder))
          if ((await readFile(join(folder, file), 'utf8')) === contentOf(file)) files.push(file)
      }
      return [...new Set(files)].sort()
    },
    /** On another machine, because a key refuses to continue from an older state than it has seen. */
    async recoverOwnKey(name: string) {
      await rm(join(home, 'keys', 'seen'), { recursive: true })
      await succeed(0, 'ref', 'recover', name, '--yes', ...OWN_KEY)
    },
    async collect() {
      for (const i of [0, 1, 2, 0, 1, 2]) await succeed(i, 'gc', '--now')
    }
  }
}

const contentOf = (file: string): string => `${file} `.repeat(100)

async function restart(net: Nodes, ...nodes: number[]): Promise<void> {
  for (const i of nodes) await net.restart(i, { config: FAST })
  await net.gathered()
}

async function untilForked(net: Nodes, count: number): Promise<void> {
  const { refs } = net.at(0)
  const forked = async () =>
    (await Promise.all((await refs.list()).map((ref) => refs.get(ref)))).filter((ref) => ref?.forks.length)
  await eventually(async () => (await forked()).length >= count, `${count} names have forked`)
}

/** The bucket's next writes stay in its log, as if its nodes lost power before the next checkpoint. */
async function withoutCheckpoints(net: Nodes, name: string): Promise<void> {
  await net.at(1).refs.get({ owner: shellOf(net.at(1)).claimer.id, name }, { latest: true })
  for (const { refs } of [1, 2].map((i) => shellOf(net.at(i)))) {
    const { set } = refs
    refs.set = (...args) => (args[0] === name ? Promise.reject(new Error('power cut')) : set(...args))
  }
}

forks(
  'in a private network, the other side of every kind of name can be read after a collection',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const user = userOf(net)
    const putObject = (i: number, name: string, key: string) =>
      net.at(i).client.bucket(name).put(key, contentOf(key))
    const writeAll = async (i: number, file: string) => {
      await user.put(i, 'my plain', [file], ...ONLY_NOW)
      await user.put(i, 'secret', [file], '--encrypt', ...ONLY_NOW)
      await user.put(i, 'keyed', [file], ...OWN_KEY, ...ONLY_NOW)
      await user.put(i, 'damaged', [file, `${file}-lost`], ...ONLY_NOW)
      await user.put(i, 'adopted', [file], ...ONLY_NOW)
      await putObject(i, 'bucket', file)
    }
    await user.succeed(0, 'key', 'new', 'mine')
    for (const name of ['bucket', 'logged']) await net.at(0).buckets.create(name)
    await user.put(0, 'removed', ['base'], '--encrypt')
    await writeAll(0, 'base')
    await user.putEncryptedObject(0, 'vault', 'base')
    await eventually(async () => (await net.at(0).status()).verdict === 'healthy', 'all have all blocks')

    await net.at(0).stop()
    await net.gathered()
    await writeAll(1, 'theirs')
    await user.putEncryptedObject(1, 'vault', 'theirs')
    await user.put(1, 'removed', ['theirs'], ...ONLY_NOW)
    await putObject(1, 'logged', 'in-a-record')
    await withoutCheckpoints(net, 'logged')
    await putObject(1, 'logged', 'in-the-log')
    const lost = keyOf(cidOf(Buffer.from(contentOf('theirs-lost'))))
    for (const i of [1, 2]) await shellOf(net.at(i)).store.delete([lost])
    await net.stopAll()

    await restart(net, 0)
    assert.match((await user.succeed(0, 'recover', '--yes')).stderr, /not seen since this node started/)
    await user.recoverOwnKey('keyed')
    await writeAll(0, 'ours')
    await user.succeed(0, 'rm', 'removed', '--permanent')
    await restart(net, 1, 2)
    await untilForked(net, 8)
    const hasLogPin = async () =>
      (await net.at(0).pins()).some(({ name }) => name?.startsWith('logged@fork-log'))
    await eventually(hasLogPin, 'the writes in the log are pinned')

    const printed = new Map<string, { stderr: string }>()
    for (const name of ['my plain', 'secret', 'vault', 'bucket', 'logged', 'removed'])
      printed.set(name, await user.succeed(0, 'ref', 'resolve', name))
    printed.set('keyed', await user.succeed(0, 'ref', 'resolve', 'keyed', ...OWN_KEY))

    const { refs } = net.at(0).client
    const adopted = await refs.get('adopted', { latest: true })
    await refs.set('adopted', `${adopted.forks[0]?.root}`, { keep: 0, settle: true })
    const unknown = { metadata: resolvingForks({}, [{ hash: 'ab'.repeat(32) }]) }
    assert.is(await refs.set('adopted', 'same', unknown).catch(({ code }) => code), 'BAD_REQUEST')
    printed.set('adopted', await user.succeed(0, 'ref', 'resolve', 'adopted'))

    await net.at(2).stop()
    const isDead = async () =>
      net
        .at(0)
        .peers()
        .some(({ state }) => state === 'dead')
    await eventually(isDead, 'the stopped node is no longer asked')
    const refused = await user.run(0, 'ref', 'resolve', 'damaged')
    assert.match(
      refused.stderr,
      /damaged was not changed, .* cannot be retained: .* may be on /,
      refused.stderr
    )
    assert.is((await refs.get('damaged', { latest: true })).forks.length, 1)
    await restart(net, 2)
    printed.set('damaged', await user.succeed(0, 'ref', 'resolve', 'damaged'))
    assert.match(printed.get('damaged')?.stderr ?? '', 'had already lost blocks')

    await user.collect()
    const expected: Record<string, string[]> = {
      vault: ['base', 'theirs'],
      bucket: ['base', 'theirs'],
      logged: ['in-a-record', 'in-the-log'],
      adopted: ['ours']
    }
    for (const [name, output] of printed)
      assert.equal(await user.readAsPrinted(output), expected[name] ?? ['theirs'], name)
    const pins = await net.at(0).pins()
    assert.equal([...new Set(pins.map(({ lifetimeMs }) => lifetimeMs))], [30 * DAY_MS])
    assert.not.match(pins.map(({ name }) => name).join(), /secret|removed/, 'nodes see no encrypted name')
    await eventually(async () => (await net.at(0).status()).verdict === 'healthy', 'nothing is left to do')

    const [, label = ''] =
      /To free the space: cairn rm (\S+) --permanent$/m.exec(printed.get('secret')?.stderr ?? '') ?? []
    assert.is(parseForkLabel(label)?.name, 'secret')
    assert.match((await user.succeed(0, 'ref', 'log', 'secret')).stdout, label)
    assert.is((await user.succeed(0, 'cat', `${label}/theirs`)).stdout, contentOf('theirs'))
    await user.succeed(0, 'rm', label.replaceAll("'", ''), '--permanent')
    assert.is((await net.at(0).pins()).length, pins.length - 1)
  })
)

forks(
  'in an open network, the node that resolves a fork retains the other side',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: true, replicas: 3 } }))
    const user = userOf(net)
    const put = (i: number, file: string) => user.put(i, 'keyed', [file], ...OWN_KEY, ...ONLY_NOW)
    await user.succeed(0, 'key', 'new', 'mine')
    await put(0, 'base')
    await eventually(async () => (await net.at(0).status()).verdict === 'healthy', 'all have all blocks')
    await net.at(0).stop()
    await net.gathered()
    await put(1, 'theirs')
    await net.stopAll()
    await restart(net, 0)
    await user.recoverOwnKey('keyed')
    await restart(net, 1, 2)
    await untilForked(net, 1)
    const printed = await user.succeed(0, 'ref', 'resolve', 'keyed', ...OWN_KEY)
    await user.collect()
    assert.equal(await user.readAsPrinted(printed), ['theirs'])
  })
)

forks(
  'two nodes that each recover alone find the fork, however far one side has moved on',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { open: false, replicas: 2 } }))
    const put = (i: number, content: string) => net.at(i).client.put(content, { ref: { name: 'n', keep: 0 } })
    await put(0, 'base')
    await eventually(async () => (await net.at(0).status()).verdict === 'healthy', 'both have all blocks')
    for (const [i, updates] of [20, 1].entries()) {
      await net.stopAll()
      await restart(net, i)
      await userOf(net).succeed(i, 'recover', '--yes')
      for (let update = 0; update < updates; update++) await put(i, `update ${update} of node ${i}`)
    }
    await restart(net, 0)
    await untilForked(net, 1)
  })
)

forks.run()
