import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { mountOf, recordMount, refuseUnmounted } from '../../src/local/mount-check.ts'

const mounted = suite('mounted')

/** A user's mount records, and a simulated disk at `/disk` that can be mounted or not. */
async function withUser(
  test: (world: {
    home: string
    disk: { isThere: boolean }
    at: (path: string) => Promise<string>
  }) => unknown
): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-mounted-'))
  const { XDG_STATE_HOME: before } = process.env
  process.env.XDG_STATE_HOME = join(folder, 'state')
  const mount = join(folder, 'disk')
  const disk = { isThere: true }
  const at = async (path: string) => (path.startsWith(mount) && disk.isThere ? mount : '/')
  try {
    await mkdir(join(mount, 'home'), { recursive: true })
    await test({ home: join(mount, 'home'), disk, at })
  } finally {
    if (before === undefined) delete process.env.XDG_STATE_HOME
    else process.env.XDG_STATE_HOME = before
    await rm(folder, { recursive: true })
  }
}

mounted('an unmounted disk blocks a new node; a deleted data directory does not', () =>
  withUser(async ({ home, disk, at }) => {
    await refuseUnmounted(home, at)
    await recordMount(home, 'amber-fox', at)
    await refuseUnmounted(home, at) // mounted and empty: the user wants a new node
    disk.isThere = false
    const error = await refuseUnmounted(home, at).then(
      () => undefined,
      (cause) => cause
    )
    assert.ok(CairnError.is(error, 'BAD_CONFIG'))
    assert.match(error.message, /amber-fox: its disk is not mounted/)
    assert.match(error.shellHint ?? '', 'cairn start --new')
    await writeFile(join(home, 'identity.key'), 'moved to this disk')
    await refuseUnmounted(home, at)
  })
)

mounted('a data directory on the disk of the user is not recorded, and its old record is removed', () =>
  withUser(async ({ home, disk, at }) => {
    await recordMount(home, 'amber-fox', at)
    disk.isThere = false
    await recordMount(home, 'iron-owl', at) // started with --new
    await refuseUnmounted(home, at)
  })
)

mounted('the mount point of a missing path is that of its parent', async () => {
  const there = await mountOf(tmpdir())
  assert.is(await mountOf(join(tmpdir(), 'not', 'there')), there)
  assert.is(await mountOf('/'), '/')
})

mounted.run()
