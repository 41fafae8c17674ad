/** A user's node and root, as after `sudo` on macOS, which leaves HOME unchanged. */
import { chown, mkdir, readdir, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createHomeFor, refuseOtherUser, sudoOwner } from '../../src/local/home-owner.ts'
import { inTempFolder } from '../support/run.ts'
import { inProcess } from '../support/scope.ts'

const owners = suite('home owner')

const ANN = { name: 'ann', uid: 4321, gid: 20 }
const SUDO = { SUDO_USER: 'ann', SUDO_UID: '4321', SUDO_GID: '20' }

/** Runs a test as root, with a folder that belongs to Ann. */
const inFolderOfAnn = (test: (folder: string) => Promise<void>) => async () => {
  if (process.getuid?.() !== 0) return console.log('SKIPPED: needs root')
  await inTempFolder(async (folder) => {
    await chown(folder, ANN.uid, ANN.gid)
    await test(folder)
  })
}

async function ranAs(uid: number, home: string): Promise<void> {
  await mkdir(home, { recursive: true })
  await writeFile(join(home, 'lock-1'), '{}\n')
  await chown(join(home, 'lock-1'), uid, uid)
}

owners(
  "root does not start a user's node, and leaves no file there",
  inFolderOfAnn(async (home) => {
    await refuseOtherUser(home) // no node yet
    await ranAs(0, home)
    await refuseOtherUser(home)
    await ranAs(ANN.uid, home)
    for (const args of [['start'], ['start', '-d'], ['join', '-d', join(home, 'peers.toml')]]) {
      const { exit, stderr } = await inProcess([...args, '--home', home])
      assert.is(exit, 2, stderr)
      assert.match(stderr, 'belongs to user 4321')
      assert.equal(await readdir(home), ['lock-1'])
    }
  })
)

owners(
  'with sudo, a service runs as the caller only if the node is theirs',
  inFolderOfAnn(async (folder) => {
    const home = join(folder, 'new', '.cairn')
    assert.equal(await sudoOwner(home, SUDO), ANN)
    assert.is(await sudoOwner(home, {}), undefined)
    assert.is(await sudoOwner(home, { ...SUDO, SUDO_UID: '4322' }), undefined)
    await createHomeFor(home, ANN)
    for (const path of [home, join(folder, 'new')]) assert.is((await stat(path)).uid, ANN.uid)

    await ranAs(ANN.uid, home)
    Object.assign(process.env, SUDO)
    try {
      const { stdout } = await inProcess(['service', 'install', '--dry-run', '--home', home])
      assert.match(stdout, /User=ann|<string>ann</)
    } finally {
      for (const name of Object.keys(SUDO)) delete process.env[name]
    }
    await ranAs(0, home)
    assert.is(await sudoOwner(home, SUDO), undefined, "root's files would be unreadable")
  })
)

owners.run()
