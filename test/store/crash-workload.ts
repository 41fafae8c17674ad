/**
 * Workload process for crash tests. Uses a store until it is killed or the disk fails, and prints each
 * acknowledgement. It is deterministic for a seed, so the Nth system call is always the same. With `-` as the
 * seed, it runs once per line of stdin (a seed, optionally followed by `plain`) and then prints `over`. With
 * CAIRN_TEST_RESUME it retries rejected writes until they succeed; CAIRN_TEST_COMPRESS compresses.
 */
import fs from 'node:fs'
import { createInterface } from 'node:readline'
import { CairnError, pick, seeded } from '@cairn/core'
import { type DiskStore, openStore } from '@cairn/store'
import { sampleBlock, sampleClaim } from '@cairn/store/contract'

const [directory = '', seed = '1', rounds = '8'] = process.argv.slice(2)
const CAPACITY_BYTES = 32 * 1024 * 1024
const RESUMES = process.env.CAIRN_TEST_RESUME !== undefined
/** Enough for at least ten seconds. */
const RESUME_ATTEMPTS = 500

/** Writes synchronously, so that the line survives a crash. */
function report(line: string): void {
  for (let rest = Buffer.from(`${line}\n`); rest.length > 0;) {
    try {
      rest = rest.subarray(fs.writeSync(1, rest))
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'EAGAIN') throw cause // the reader is busy
    }
  }
}

class Use {
  readonly #store: DiskStore
  readonly #random: () => number
  readonly #held: number[] = []
  readonly #sizes = new Map<number, number>()
  #next: number

  constructor(store: DiskStore, seed: number) {
    this.#store = store
    this.#random = seeded(seed)
    this.#next = seed * 1_000_000
  }

  async work(): Promise<void> {
    const [random, held] = [this.#random, this.#held]
    for (let round = 1; round <= Number(rounds); round++) {
      await Promise.all(Array.from({ length: 12 }, () => this.#put()))
      const some = held.splice(pick(random, held.length), 5)
      await Promise.all(
        some.map((block, i) => (i % 2 === 0 ? this.#remove(block) : this.#claim(block, round + 1)))
      )
      if (round % 4 === 0) await this.#store.compactNow()
    }
  }

  /** After a rejection, checks that the store still serves reads and keeps rejecting writes. */
  async afterRefusal(cause: unknown): Promise<void> {
    report(`refused ${CairnError.is(cause) ? cause.code : cause}`)
    // At once: compaction may have met the other injected errors, so that the next write succeeds.
    if (RESUMES && this.#store.usage().readOnly) report('read-only')
    for (const block of this.#held.slice(0, 3)) {
      const bytes = await this.#store.get(this.#block(block).key)
      report(bytes === undefined ? 'unread' : 'read')
    }
    await this.#put().catch((again) => report(`refused ${CairnError.is(again) ? again.code : again}`))
    if (!RESUMES) return
    for (let attempt = 1; attempt <= RESUME_ATTEMPTS; attempt++) {
      const taken = await this.#put().then(
        () => true,
        () => false
      )
      if (taken) return report(this.#store.usage().readOnly ? 'still read-only' : 'resumed')
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
  }

  async #put(): Promise<void> {
    const block = this.#next++
    const size = 8 * (1 + pick(this.#random, this.#random() < 0.2 ? 100_000 : 1000))
    this.#sizes.set(block, size)
    const claims = [sampleClaim('01', { sequence: 1 })]
    report(`put? ${block} ${size}`)
    await this.#store.put([{ ...this.#block(block), claims }])
    report(`put ${block} ${size}`)
    this.#held.push(block)
  }

  async #claim(block: number, sequence: number): Promise<void> {
    await this.#store.put([{ key: this.#block(block).key, claims: [sampleClaim('01', { sequence })] }])
    report(`claim ${block} ${sequence}`)
  }

  async #remove(block: number): Promise<void> {
    report(`delete? ${block}`)
    await this.#store.delete([this.#block(block).key])
    report(`delete ${block}`)
  }

  #block(block: number): ReturnType<typeof sampleBlock> {
    return sampleBlock(block, this.#sizes.get(block) as number)
  }
}

async function use(seed: number, direct: boolean): Promise<void> {
  const isCompressing = () => process.env.CAIRN_TEST_COMPRESS !== undefined
  const store = await openStore({ directory, capacity: CAPACITY_BYTES, direct, isCompressing })
  const user = new Use(store, seed)
  try {
    await user.work().catch((cause) => user.afterRefusal(cause))
  } finally {
    await store.close()
  }
  report('closed')
}

if (seed === '-') {
  for await (const line of createInterface({ input: process.stdin })) {
    const [one, how] = line.split(' ')
    await use(Number(one), how !== 'plain').catch((cause) => report(`failed ${cause}`))
    report('over')
  }
} else {
  // Large writes bypass the page cache if the file system supports it.
  await use(Number(seed), process.env.CAIRN_TEST_PLAIN === undefined)
}
