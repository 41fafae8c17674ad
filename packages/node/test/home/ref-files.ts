// limit: 120 s
import {
  cp,
  mkdir,
  open as openFile,
  readdir,
  readFile,
  rm,
  rmdir,
  truncate,
  writeFile
} from 'node:fs/promises'
import { basename, join } from 'node:path'
import { cidOf, keyOf } from '@cairn/blocks'
import { CairnError, type Crypto, type LoggedBlock, recordsInState } from '@cairn/core'
import type { Store } from '@cairn/store'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createBlockBacklog } from '../../src/home/block-backlog.ts'
import { cryptoOf, openIdentity } from '../../src/home/identity.ts'
import { openRefFiles, type RefFiles } from '../../src/home/ref-files.ts'
import { readJournals } from '../../src/home/ref-journal.ts'
import { temporary } from '../support/home.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'

const STATES = 4

/** Successive stored states of one name, and the options needed to read them. */
async function madeStates() {
  const net = await openNodes(1, { create: { open: false, replicas: 1 } })
  try {
    const node = net.at(0)
    const { cid } = await node.client.put('what the name points to')
    const states: Uint8Array[] = []
    let id = ''
    for (let i = 1; i <= STATES; i++) {
      await node.refs.set('photos', { root: cid, metadata: { i: `${i}` } })
      for (const [one, bytes] of await readJournals(join(net.home(0), 'refs'))) {
        const [record] = recordsInState(bytes, node.network.id, crypto)
        if (record?.name !== 'photos') continue
        id = one
        states.push(bytes)
      }
    }
    return { id, states, network: node.network.id }
  } finally {
    await net[Symbol.asyncDispose]()
  }
}

const keys = await temporary()
const crypto: Crypto = cryptoOf(await openIdentity(join(keys.path, 'key')))
await keys[Symbol.asyncDispose]()
const { id, states, network } = await madeStates()
const [first, second, third, last] = states as [Uint8Array, Uint8Array, Uint8Array, Uint8Array]

const ignore = (): void => undefined
const open = (home: string, store: Pick<Store, 'put'> = { put: async () => undefined }): Promise<RefFiles> =>
  openRefFiles(home, network, crypto, ignore, createBlockBacklog(store, { stored: ignore, log: ignore }))
const sequencesOf = ({ options }: RefFiles): number[] =>
  options.states.map((bytes) => {
    return Math.max(...recordsInState(bytes, network, crypto).map(({ sequence }) => sequence))
  })

/** Simulates a kill after `work` by copying the data directory, because this process keeps running. */
async function killed(
  work: (files: RefFiles, directory: string) => Promise<void>,
  store?: Pick<Store, 'put'>
) {
  const [home, left] = [await temporary(), await temporary()]
  const directory = join(left.path, 'refs')
  try {
    const running = await open(home.path, store)
    await work(running, join(home.path, 'refs'))
    // Skip temporary files, which may vanish during the copy.
    const filter = (path: string) => !basename(path).startsWith('.')
    await cp(join(home.path, 'refs'), directory, { recursive: true, filter })
    await running.close()
  } finally {
    await home[Symbol.asyncDispose]()
  }
  return { ...left, directory }
}

const files = suite('names on disk')

files('durable state survives a kill at any point of the next record', async () => {
  const home = await killed(async (running) => {
    for (const state of [first, second]) await running.persist(id, state)
  })
  const [name = ''] = (await readdir(home.directory)).filter((one) => one.endsWith('.journal'))
  const kept = await readFile(join(home.directory, name))
  const next = await killed((running) => running.persist(id, third))
  const more = await readFile(join(next.directory, name))
  try {
    for (const part of [0, 1, 11, 12, 43, 44, more.length >> 1, more.length - 1, more.length]) {
      await writeFile(join(home.directory, name), Buffer.concat([kept, more.subarray(0, part)]))
      const again = await open(home.path)
      assert.is(again.options.restored, undefined, 'a torn write is no damage')
      assert.equal(sequencesOf(again), [part === more.length ? 3 : 2], `${part} bytes`)
      const left = await readdir(home.directory)
      assert.equal(left.sort(), [`${id}.ref`, 'boot', 'manifest'].sort(), 'the files have all of it')
    }
  } finally {
    for (const one of [home, next]) await one[Symbol.asyncDispose]()
  }
})

files('temporary files of a killed node are removed', async () => {
  const home = await killed((running) => running.persist(id, first))
  try {
    for (const name of [`.${id}.ref.0123456789ab`, `${id.slice(0, 32)}.0.leaves.ending`])
      await writeFile(join(home.directory, name), 'a part')
    await open(home.path)
    assert.equal((await readdir(home.directory)).sort(), [`${id}.ref`, 'boot', 'manifest'].sort())
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files('after a clean stop the files are complete, for versions without the journal', async () => {
  const home = await killed(async (running) => {
    await Promise.all([first, second].map((state) => running.persist(id, state)))
    running.persistSoon(id, third)
    await running.close()
  })
  try {
    assert.equal((await readdir(home.directory)).sort(), [`${id}.ref`, 'boot', 'manifest'].sort())
    assert.equal(new Uint8Array(await readFile(join(home.directory, `${id}.ref`))), new Uint8Array(third))
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files('replay does not undo what a version without the journal wrote after a kill', async () => {
  const home = await killed((running) => running.persist(id, second))
  try {
    await writeFile(join(home.directory, `${id}.ref`), last)
    assert.equal(sequencesOf(await open(home.path)), [4])
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files('state that is only in a file survives replay', async () => {
  const home = await killed((running) => running.persist(id, second))
  const floored = Uint8Array.from(second)
  floored[floored.length - 2] = 7 // sets the rollback floor; the last byte is the number of boot counters
  try {
    await writeFile(join(home.directory, `${id}.ref`), floored)
    const { options } = await open(home.path)
    assert.equal([options.states.length, options.states[0]?.at(-2), options.lost], [1, 7, []])
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files('a name that is carried again before its file is gone keeps it', async () => {
  const home = await killed(async (running) => {
    await running.persist(id, first)
    await Promise.all([running.drop(id), running.persist(id, second)])
    await running.close()
  })
  try {
    assert.equal(sequencesOf(await open(home.path)), [2])
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files('the voter state survives a restart', async () => {
  const home = await killed((running) => running.persistBoot(7, Buffer.from('state')))
  try {
    const { boot, restored, voter } = (await open(home.path)).options
    assert.equal([boot, restored, `${voter}`], [8, undefined, 'state'])
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files('a name that was handed over does not come back after a kill', async () => {
  const home = await killed(async (running) => {
    await running.persist(id, first)
    await running.drop(id)
  })
  try {
    assert.equal(sequencesOf(await open(home.path)), [])
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files('a damaged file is reported, also beside a journal', async () => {
  const home = await killed((running) => running.persist(id, second))
  try {
    await writeFile(join(home.directory, `${id}.ref`), last.subarray(0, 99))
    const { options } = await open(home.path)
    assert.equal([options.states.length, options.lost], [1, [id]])
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

async function flip(path: string, at: number): Promise<void> {
  const bytes = await readFile(path)
  await writeFile(path, bytes.with(at, (bytes.at(at) as number) ^ 1))
}

files('a start verifies the signatures of names only if their files do not match the manifest', async () => {
  const net = await openNodes(1, { create: { open: false, replicas: 1 } })
  const NAMES = 20
  const verifiedAtStart = async (change?: () => Promise<void>): Promise<number> => {
    await net.stopAll()
    await change?.()
    return shellOf(await net.restart(0)).counters.signaturesVerified
  }
  try {
    const { cid } = await net.at(0).client.put('what the names point to')
    for (let i = 0; i < NAMES; i++) await net.at(0).refs.set(`name-${i}`, { root: cid })
    assert.ok((await verifiedAtStart()) < NAMES)
    assert.is((await net.at(0).refs.list(net.at(0).id)).length, NAMES)
    assert.ok((await verifiedAtStart(() => rm(join(net.home(0), 'refs', 'manifest')))) >= NAMES)
  } finally {
    await net[Symbol.asyncDispose]()
  }
})

files('a record that still parses but has changed is set aside', async () => {
  const home = await killed((running) => running.persist(id, second))
  try {
    await open(home.path)
    await flip(join(home.directory, `${id}.ref`), Buffer.from(second).indexOf('photos'))
    const { options } = await open(home.path)
    assert.equal([options.states, options.lost], [[], [id]])
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

const JOURNAL = '00000001.journal'
const DAMAGES: Record<string, (pathOf: (name: string) => string) => Promise<void>> = {
  'a byte of the ballot, which no signature covers': (pathOf) => flip(pathOf(`${id}.ref`), -2),
  'a deleted file': (pathOf) => rm(pathOf(`${id}.ref`)),
  'an empty file': (pathOf) => truncate(pathOf(`${id}.ref`)),
  'an older file': (pathOf) => writeFile(pathOf(`${id}.ref`), first),
  'a deleted manifest': (pathOf) => rm(pathOf('manifest')),
  'a byte of the manifest': (pathOf) => flip(pathOf('manifest'), 20),
  'a byte of the voter state': (pathOf) => flip(pathOf('voter'), -1),
  'a deleted log': (pathOf) => rm(pathOf(JOURNAL)),
  'a truncated log': (pathOf) => truncate(pathOf(JOURNAL), 100),
  "a byte of the log's last record": (pathOf) => flip(pathOf(JOURNAL), -50),
  "the length of the log's last record": (pathOf) => flip(pathOf(JOURNAL), -last.length - 35),
  'the length of an earlier record': (pathOf) => flip(pathOf(JOURNAL), -last.length - 44 - third.length - 35)
}

files('any damage is reported until the voter state has recorded it, and a kill is none', async () => {
  const home = await killed(async (running, directory) => {
    await running.persistBoot(1, first)
    await running.persist(id, second)
    await eventually(async () => (await readdir(directory)).includes(`${id}.ref`), 'a checkpoint')
    await running.drop('0'.repeat(64))
    await running.checkpoint() // writes the manifest once more
    for (const state of [third, last]) await running.persist(id, state)
  })
  const isReported = async (path: string) => (await open(path)).options.restored !== undefined
  try {
    for (const [name, damage] of Object.entries(DAMAGES)) {
      const copy = join(home.path, 'copy')
      await rm(copy, { recursive: true, force: true })
      await cp(home.directory, join(copy, 'refs'), { recursive: true })
      await damage((file) => join(copy, 'refs', file))
      assert.equal([await isReported(copy), await isReported(copy)], [true, true], name)
      await (await open(copy)).persistBoot(9, first)
      assert.not(await isReported(copy), name)
    }
    assert.not(await isReported(home.path))
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files('a failed write rejects its waiters, and the next goes to a new file', async () => {
  const home = await killed(async (running, directory) => {
    const blocked = join(directory, '00000001.journal')
    await mkdir(blocked)
    assert.match(await running.persist(id, first).then(() => 'kept', String), 'EISDIR')
    await running.persist(id, second)
    await rmdir(blocked)
  })
  try {
    assert.equal(sequencesOf(await open(home.path)), [2])
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

function loggedBlock(text: string, isHolder: boolean): LoggedBlock {
  const bytes = new Uint8Array(Buffer.from(text))
  const claim = { claimant: '00'.repeat(33), sequence: 1, live: true, replicas: 3, proof: bytes }
  return { key: keyOf(cidOf(bytes)), bytes, claim, isHolder }
}

const FULL_STORE = { put: () => Promise.reject(new CairnError('FULL', 'the store is full')) }

/** Starts and stops the node, and returns the blocks that reached its store. */
async function replayed(home: string): Promise<string[]> {
  const stored = new Set<string>()
  const put: Store['put'] = async (entries) => {
    for (const { bytes = [] } of entries) stored.add(Buffer.from(bytes).toString())
  }
  await (await open(home, { put })).close()
  return [...stored]
}

files('a vote is never durable without the blocks before it, also if their write has failed', async () => {
  const home = await killed(async (running, directory) => {
    const blocked = join(directory, '00000001.journal')
    await mkdir(blocked)
    assert.match(
      await running.logBlocks('a', [loggedBlock('own', true)]).then(() => 'kept', String),
      'EISDIR'
    )
    await running.persist(id, first)
    await rmdir(blocked)
  }, FULL_STORE)
  try {
    assert.equal(await replayed(home.path), ['own'])
    assert.equal((await readdir(home.directory)).sort(), [`${id}.ref`, 'boot', 'manifest'].sort())
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files(
  'blocks stay in the log across stops while the store is full, unless their holders have them',
  async () => {
    const home = await killed(async (running) => {
      await running.logBlocks('a', [loggedBlock('own', true), loggedBlock('placed', false)])
      await running.logBlocks('b', [loggedBlock('not placed', false)])
      running.releaseBlocks('a')
      await running.close()
    }, FULL_STORE)
    try {
      await (await open(home.path, FULL_STORE)).close()
      assert.equal(await replayed(home.path), ['own', 'not placed'])
      assert.equal(await replayed(home.path), [])
    } finally {
      await home[Symbol.asyncDispose]()
    }
  }
)

files('blocks and the vote for them share one sync', async () => {
  const home = await killed(async (running, directory) => {
    const file = await openFile(join(directory, 'boot'))
    const handles = Object.getPrototypeOf(file) as typeof file
    const { datasync } = handles
    await file.close()
    let syncs = 0
    handles.datasync = function () {
      syncs++
      return datasync.call(this)
    }
    try {
      await Promise.all([running.logBlocks('a', [loggedBlock('own', true)]), running.persist(id, first)])
    } finally {
      handles.datasync = datasync
    }
    assert.is(syncs, 1)
  })
  await home[Symbol.asyncDispose]()
})

files.run()
