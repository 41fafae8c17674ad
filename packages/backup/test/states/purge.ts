import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { StateDescription } from '../../src/states/description.ts'
import { descriptionAfter, purgeOf } from '../../src/states/purge.ts'

const folder = '/absent/home'

test('a rewritten state has the patterns in its description, and no longer names what they match', () => {
  const described = (top: string[], count: number, purged: string[]): StateDescription => ({
    folder,
    sources: [{ path: '' }],
    selection: { hidden: true, purged },
    mounts: top.map((name) => ({ path: `${name}/disk` })),
    unread: { count, paths: top.map((name) => `${name}/locked`) },
    omissions: {
      rules: top.map((name) => ({ folder: name, lines: ['*.tmp'] })),
      folders: top.map((name) => `${name}/cache`)
    },
    hasLastVersions: true,
    isPartial: false
  })
  const purge = purgeOf([`${folder}/private`], { own: folder, latest: folder })
  assert.equal(
    descriptionAfter(described(['docs', 'private'], 5, ['*.key']), purge),
    described(['docs'], 4, ['*.key', '/private'])
  )
})

test.run()
