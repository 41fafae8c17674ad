import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { mountOf, noteMount, refuseUnmounted } from '../../src/local/mount-check.ts'

const mounted = suite('mounted')

/** The notes of a user, and a disk at `/disk` of the folder that is mounted or not. */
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

mounted('a node whose disk is away is not begun anew, and one that was deleted may be', () =>
  withUser(async ({ home, disk, at }) => {
    await refuseUnmounted(home, at)
    await noteMount(home, 'amber-fox', at)
    await refuseUnmounted(home, at) // its disk is there, and empty: somebody wants a new one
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

mounted('of a home on the disk of the user nothing is noted, and a note of before goes', () =>
  withUser(async ({ home, disk, at }) => {
    await noteMount(home, 'amber-fox', at)
    disk.isThere = false
    await noteMount(home, 'iron-owl', at) // begun with --new
    await refuseUnmounted(home, at)
  })
)

mounted('a disk is found above whatever is not there yet', async () => {
  const there = await mountOf(tmpdir())
  assert.is(await mountOf(join(tmpdir(), 'not', 'there')), there)
  assert.is(await mountOf('/'), '/')
})

mounted.run()
