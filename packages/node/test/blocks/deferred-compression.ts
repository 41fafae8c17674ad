import { createUplink, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compressesNow, UNHURRIED_BYTES_PER_SECOND } from '../../src/blocks/deferred-compression.ts'
import { openNodes, shellOf } from '../support/nodes.ts'

const deferral = suite('deferred compression')

const TENTH = [{ bytes: new Uint8Array(UNHURRIED_BYTES_PER_SECOND / 10) }]
const LARGE_BYTES = 2 ** 40

/** The decisions for 40 writes at this interval, and for one more after a pause. */
async function decisions({ intervalMs = 1, isLocal = true, freeBytes = LARGE_BYTES }) {
  await using net = await openNodes(1, { capacity: LARGE_BYTES })
  const { core, store, compression } = shellOf(net.at(0))
  const uplink = createUplink(() => isLocal)
  uplink.reporting.add('peer' as PeerId)
  const usage = () => ({ ...store.usage(), diskBytes: store.usage().capacity - freeBytes })
  const shell = { core: { ...core, uplink }, store: { usage } as typeof store, compression }
  const during = Array.from({ length: 40 }, (_, i) => compressesNow(shell, TENTH, i * intervalMs))
  const later = compressesNow(shell, TENTH, 40 * intervalMs + 1_100)
  return { compressed: during.filter(Boolean).length, later }
}

deferral('a fast upload is compressed only at its start, and the next one again', async () => {
  assert.equal(await decisions({}), { compressed: 11, later: true })
})

deferral('a slow upload, an unmeasured line or scarce space keep compression on the path', async () => {
  for (const setup of [{ intervalMs: 100 }, { isLocal: false }, { freeBytes: 2 ** 30 }])
    assert.equal(await decisions(setup), { compressed: 40, later: true }, JSON.stringify(setup))
})

deferral.run()
