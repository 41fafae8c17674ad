/** What each speed patch of libp2p saves: the idle traffic of a home, with the patch and without it. */
import { compile, type Edit } from '../../test/simulation/machine/bundle.ts'
import { dailyIdleBytes } from './idle-traffic.ts'

/** The edit that removes each patch. */
const REMOVALS: Readonly<Record<string, Edit>> = {
  'Noise: one packet per message': {
    file: 'node/src/channels/noise.ts',
    find: 'encrypt !== undefined',
    put: 'false'
  },
  'Yamux: batched window updates': {
    file: 'node/src/channels/libp2p.ts',
    find: 'withBatchedWindowUpdates(muxers())',
    put: 'muxers()'
  }
}

async function megabytesWith(edits: Edit[]): Promise<number> {
  const bytes = await dailyIdleBytes({ homes: 2, minutes: 10, relayed: false }, await compile(edits))
  return (bytes.get('home1') as number) / 1e6
}

const patched = await megabytesWith([])
console.log('| patch | MB a day with it | without it | saving |\n| --- | ---: | ---: | ---: |')
for (const [patch, removal] of Object.entries(REMOVALS)) {
  const without = await megabytesWith([removal])
  const saving = 100 * (1 - patched / without)
  console.log(`| ${patch} | ${patched.toFixed(0)} | ${without.toFixed(0)} | ${saving.toFixed(0)} % |`)
}
