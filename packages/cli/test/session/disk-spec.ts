import { homedir } from 'node:os'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseDisk } from '../../src/session/disk-spec.ts'

const specs = suite('disk specs')

specs('a disk is a path, with a size after its last colon', () => {
  const texts = ['/mnt/a', '/mnt/a:4 TB', 'D:\\cairn', 'D:\\cairn:1GB', '/pci-0:1/x', '/a:b:1kB', '~/x']
  assert.equal(texts.map(parseDisk), [
    { path: '/mnt/a' },
    { path: '/mnt/a', capacity: 4e12 },
    { path: 'D:\\cairn' },
    { path: 'D:\\cairn', capacity: 1e9 },
    { path: '/pci-0:1/x' },
    { path: '/a:b', capacity: 1e3 },
    { path: `${homedir()}/x` }
  ])
})

specs('a mistyped size or a missing path is refused', () => {
  for (const text of ['/mnt/a:4TX', '/mnt/a:', '/mnt/a:0'])
    assert.throws(() => parseDisk(text), /a size for \/mnt\/a/)
  for (const text of ['', ':4TB']) assert.throws(() => parseDisk(text), /names no folder/)
})

specs.run()
