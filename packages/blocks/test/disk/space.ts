import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { spaceOf } from '../../src/disk/space.ts'

const space = suite('disk space')

const MiB = 1024 * 1024
const [EXT4, FUSE, NFS, ZFS] = [0xef53, 0x65735546, 0x6969, 0x2fc12fc1]
const COUNTS = { blocks: 100, bfree: 20, bavail: 10 }

space('blocks are counted in their unit, and not in the transfer size of a shared folder', () => {
  for (const [system, platform, counts, unit] of [
    ['ext4', 'linux', { type: EXT4, bsize: 4096 }, 4096],
    ['virtiofs', 'linux', { type: FUSE, bsize: MiB }, 4096],
    ['virtiofs, on a Node with frsize', 'linux', { type: FUSE, bsize: 2 * MiB, frsize: 16_384 }, 16_384],
    ['exFAT over FUSE', 'linux', { type: FUSE, bsize: MiB / 8 }, MiB / 8],
    ['NFS', 'linux', { type: NFS, bsize: MiB }, MiB],
    ['ZFS with large records', 'linux', { type: ZFS, bsize: MiB }, MiB],
    ['large clusters on Windows', 'win32', { type: 0, bsize: MiB }, MiB]
  ] as const) {
    const expected = { total: 100 * unit, free: 20 * unit, available: 10 * unit }
    assert.equal(spaceOf({ ...COUNTS, ...counts }, platform), expected, system)
  }
})

space.run()
