/** The journal of an upload that is continued after a restart, and then refused. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keyOf } from '@cairn/blocks'
import type { BlockKey } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { openSharedJournal } from '../../src/home/shared-journal.ts'
import { openUploadJournal, type UploadJournal } from '../../src/home/upload-journal.ts'
import { blocksOf } from '../support/nodes.ts'

const UPLOAD = 'ab'.repeat(16)
const KEYS = blocksOf(4, 100).map(({ cid }) => keyOf(cid))

interface Network {
  pins: 'unknown' | 'none' | 'adopted'
  ended: BlockKey[]
}

async function withRefusedUpload(use: (journal: UploadJournal, network: Network) => Promise<void>) {
  const home = await mkdtemp(join(tmpdir(), 'refused-'))
  const network: Network = { pins: 'unknown', ended: [] }
  const run = async (work: (journal: UploadJournal) => Promise<unknown>) => {
    const shared = openSharedJournal(home, assert.unreachable)
    const journal = openUploadJournal(home, shared, {
      idOf: ({ upload }) => upload,
      end: async (_, keys) => void network.ended.push(...keys),
      adoptedAmong: async (uploads) => ({ unknown: undefined, none: [], adopted: [...uploads] })[network.pins]
    })
    await work(journal).finally(shared.close)
  }
  try {
    await run((journal) => journal.record(UPLOAD, KEYS.slice(0, 2), 3))
    await run(async (journal) => {
      await journal.record(UPLOAD, KEYS.slice(2), 3)
      await journal.refuse(UPLOAD)
    })
    await run((journal) => use(journal, network))
  } finally {
    await rm(home, { recursive: true })
  }
}

test('it keeps its claims, and gives way once no pin is found to rely on them', () =>
  withRefusedUpload(async (journal, network) => {
    assert.not(await journal.releaseRefused(1))
    network.pins = 'none'
    await journal.releaseFinished()
    assert.equal(network.ended, [])
    assert.ok(await journal.releaseRefused(1))
    assert.equal(network.ended, KEYS.slice(3))
  }))

test('it never gives up the claims of a pin', () =>
  withRefusedUpload(async (journal, network) => {
    network.pins = 'adopted'
    assert.not(await journal.releaseRefused(1))
    assert.equal([await journal.list(), network.ended], [[], []])
  }))

test('once it is idle, its claims end after the pins have been checked', () =>
  withRefusedUpload(async (journal, network) => {
    assert.equal(await journal.abandon(0), [UPLOAD])
    await journal.releaseFinished()
    assert.equal(network.ended, [])
    network.pins = 'none'
    await journal.releaseFinished()
    assert.equal(network.ended, KEYS)
  }))

test.run()
