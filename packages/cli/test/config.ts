/** The source that `cairn config show` reports for each setting. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inTempFolder, jsonLines } from './support/run.ts'
import { inProcess } from './support/scope.ts'

const config = suite('config')

config('settings saved at an earlier start are not reported as defaults', async () => {
  await inTempFolder(async (home) => {
    const lend = { hourBytes: 5e9, dayBytes: 50e9 }
    const kept = { listen: ['/ip4/127.0.0.1/tcp/1'], capacity: 2e9, lend, zone: 'cellar', name: 'nas' }
    await writeFile(join(home, 'node.json'), JSON.stringify(kept))
    const show = (...flags: string[]) => inProcess([...flags, 'config', 'show', '--home', home])
    const rows = jsonLines((await show('--json')).stdout)
    const remembered = rows.filter(({ from }) => from === 'an earlier start')
    assert.equal(Object.fromEntries(remembered.map(({ key, value }) => [key, value])), kept)
    assert.match((await show()).stdout, /^lend +5\.0 GB\/hour, 50\.0 GB\/day +an earlier start$/m)
  })
})

config.run()
