/** Bucket deltas beside the real library, CLI and node of 892b72d2. Needs the git history and npm. */
// limit: 300 s
// beside others
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeltaBlock } from '@cairn/blocks'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkOut } from './support/earlier.ts'
import { eventually } from './support/eventually.ts'
import { cairn, clientOf, met, type Node, withNodes } from './support/nodes.ts'

const RELEASED = '892b72d2'
const NAME = 'busy'
const WAIT_MS = 90_000

/** Prints the keys that the old library lists, or its error. Given a root, it reads that instead. */
const OLD_PROGRAM = `
import { createClient } from './index.ts'
const [url, token, root] = process.argv.slice(2)
const client = createClient({ url, token })
const found = []
try {
  if (root === undefined) for await (const { key } of client.bucket('${NAME}').list()) found.push(key)
  else for await (const { name } of client.ls(root)) found.push(name)
  console.log(JSON.stringify(found))
} catch (error) {
  console.log(JSON.stringify(error.code))
}
`

const upgrade = suite('bucket deltas and 0.1.0')

upgrade(
  'old readers get the whole bucket or an error, and an old node ends the deltas',
  withNodes(async (world) => {
    const earlier = checkOut(RELEASED, join(world.folder, 'earlier'))
    if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
    const program = join(world.folder, 'earlier/packages/client/src/program.ts')
    await writeFile(program, OLD_PROGRAM)
    const oldLibrary = async ({ url, token }: Node, ...root: string[]): Promise<string[] | string> => {
      const { stdout, stderr, exit } = await cairn([url, token, ...root], { main: program })
      assert.is(exit, 0, stderr)
      return JSON.parse(stdout)
    }
    const first = await world.start('n1')
    const client = clientOf([first])
    const keys: string[] = []
    const write = async (): Promise<void> => {
      const key = crypto.randomUUID()
      await client.bucket(NAME).put(key, key)
      keys.push(key)
    }
    /** Writes, and returns the root if that is a delta. */
    const writeDelta = async (): Promise<string | undefined> => {
      await write()
      const cid = CID.parse(`${(await client.refs.get(NAME, { latest: true })).root}`)
      return isDeltaBlock({ cid, bytes: await client.getBlock(cid) }) ? `${cid}` : undefined
    }
    const untilDelta = async (): Promise<string> => {
      for (const untilMs = performance.now() + WAIT_MS; performance.now() < untilMs; ) {
        const root = await writeDelta()
        if (root !== undefined) return root
      }
      return assert.unreachable('the busy bucket got no delta') as never
    }
    /** Starts at a delta, and goes on writing, so that the bucket is not folded for being idle. */
    const whileBusy = async (read: (acknowledged: string[], root: string) => Promise<void>) => {
      const root = await untilDelta()
      let isOver = false
      const reading = read([...keys], root).finally(() => {
        isOver = true
      })
      const writing = async () => {
        while (!isOver) await write()
      }
      await Promise.all([reading, writing()])
    }

    await whileBusy(async (acknowledged, root) => {
      assert.is(await oldLibrary(first, root), 'BAD_DAG')
      const listed = await oldLibrary(first)
      assert.ok(
        acknowledged.every((key) => listed.includes(key)),
        `${listed}`
      )
    })
    await whileBusy(async (acknowledged) => {
      const key = acknowledged.at(-1)
      const { stdout, stderr } = await cairn(['--home', first.home, 'cat', `${NAME}/${key}`], earlier)
      assert.is(stdout, key, stderr)
    })

    let second = first
    await whileBusy(async () => {
      second = await world.start('n2', { main: earlier.main, join: await client.invite() })
      await met([first, second])
    })
    await eventually('the old node reads the bucket', WAIT_MS, async (report) => {
      const listed = await oldLibrary(second)
      if (typeof listed === 'string') return void report(listed)
      assert.equal(listed, keys.toSorted())
      return true
    })
    for (let i = 0; i < 30; i++) assert.is(await writeDelta(), undefined)
  })
)

upgrade.run()
