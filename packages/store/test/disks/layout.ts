import { CairnError, SLOTS } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { emptyMountPoint } from '../../src/disks/folders.ts'
import { emptyLayout, formatLayout, type Layout, parseLayout, preferred } from '../../src/disks/layout.ts'

const layouts = suite('layout')

layouts('disks get slots in proportion to their capacity, and a new disk takes slots only for itself', () => {
  const disks = [1, 2, 5].map((capacity, number) => ({ number, record: { capacity } }))
  const counts = [0, 0, 0]
  for (let slot = 0; slot < SLOTS; slot++) {
    const number = preferred(slot, disks)?.number as number
    counts[number] = (counts[number] as number) + 1
    if (number !== 2) assert.is(preferred(slot, disks.slice(0, 2))?.number, number)
  }
  for (const { number, record } of disks) {
    assert.ok(Math.abs((counts[number] as number) / SLOTS - record.capacity / 8) < 0.005, String(counts))
  }
})

layouts('a layout that is damaged or newer is refused', () => {
  const disk = { id: 'ab'.repeat(16), path: '/a', mount: '/', capacity: 1, unmerged: false }
  const layout: Layout = { ...emptyLayout(), disks: [{ ...disk, role: 'active' }], indexes: undefined }
  const text = formatLayout(layout)
  assert.equal(parseLayout(text, 'file'), layout)
  const refused = (changed: string, code: 'BAD_CONFIG' | 'NEWER_VERSION'): void =>
    assert.throws(
      () => parseLayout(changed, 'file'),
      (error: unknown) => CairnError.is(error, code)
    )
  refused(text.replace('"version": 1', '"version": 2'), 'NEWER_VERSION')
  const edits = [text.slice(0, 99), 'null', text.replace('"/a"', '"a"'), text.replace('AAAA', 'AAAB')]
  for (const edit of edits) refused(edit, 'BAD_CONFIG')
})

layouts('a mount point that fstab lists counts as empty until it is mounted', () => {
  const fstab =
    '# /dev/x /mnt/c ext4\nUUID=1 / ext4 defaults\nUUID=2 /mnt/a/ xfs nofail\nL=3 /mnt/b\\040c xfs ro\n'
  const mounts = '/dev/sda / ext4 rw\n/dev/sdb /mnt/a xfs rw\n'
  const paths = ['/mnt/a/cairn', '/mnt/b c/cairn', '/mnt/b cd', '/mnt/c']
  assert.equal(
    paths.map((path) => emptyMountPoint(path, fstab, mounts)),
    [undefined, '/mnt/b c', undefined, undefined]
  )
})

layouts.run()
