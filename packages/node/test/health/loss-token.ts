// limit: 180 s
/** The faults that change the loss token of real nodes, and those that do not. */
import { cp, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lossToken } from '../../src/health/loss-token.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

test(
  'a clean restart leaves the token, and an absence, a crash, a wipe or a restore changes it',
  scoped(async (use) => {
    const net = use(await openNodes(2))
    const token = async (): Promise<string | undefined> => {
      let found: string | undefined
      await eventually(async () => {
        found = await lossToken(shellOf(net.at(0)))
        return found !== undefined
      }, 'all online nodes answer')
      return found
    }
    const tokenAfter = async (fault: () => Promise<unknown>) => {
      await net.at(1).stop()
      await fault()
      await net.restart(1)
      await net.gathered()
      return await token()
    }
    const first = await token()
    const absence = () => eventually(async () => (await token()) !== first, 'the absence shows')
    assert.is(await tokenAfter(absence), first)

    const [home, backup] = [net.home(1), `${net.home(1)}-backup`]
    const history = (folder: string) => join(folder, 'loss-history.json')
    assert.is(await tokenAfter(() => cp(home, backup, { recursive: true })), first)
    const tokens = [
      first,
      await tokenAfter(() => cp(history(backup), history(home))), // as a crash leaves it
      await tokenAfter(() => rm(join(home, 'store'), { recursive: true })),
      await tokenAfter(() => rm(home, { recursive: true }).then(() => rename(backup, home)))
    ]
    assert.is(new Set(tokens).size, tokens.length)
  })
)

test.run()
